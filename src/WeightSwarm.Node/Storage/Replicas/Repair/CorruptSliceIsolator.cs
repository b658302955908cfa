using WeightSwarm.Node.Platform.Disks;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>Keeps corrupt data from being advertised or served.</summary>
internal sealed class CorruptSliceIsolator(
    StoredSliceTracker tracker, SharedFileCorruptionHandler shared, DiskFaultRecorder faults,
    ModelTorrentManager torrents, CorruptPieceQuarantine quarantine, Func<IScrubReader> readers)
{
    /// <summary>Withdraws a slice, removes its bad pieces from the engine and quarantines their bytes.</summary>
    public async Task QuarantineAsync(
        LocalReplica replica, SliceVerificationResult finding, CancellationToken stopping)
    {
        var fresh = finding.Bad.Where(bad => !replica.Pieces.IsBad(bad.Piece)).ToImmutableArray();
        var folder = replica.GetFolder(finding.Slice);
        tracker.MarkSuspect(replica, finding.Slice, finding.Bad[0].Detail);
        shared.OnCorruptionFound(replica, finding);
        faults.RecordCorruption(replica, finding);
        if (fresh.IsEmpty) return;
        foreach (var bad in fresh) replica.Pieces.MarkCorrupt(bad.Piece);
        await torrents.CloseAsync(replica, stopping);
        if (folder.IsWritable)
            await Task.Run(() => folder.Disk.TryRun(
                () => quarantine.Add(replica.GetSnapshot(folder), fresh), Disk.SlowSeconds),
                stopping);
        await torrents.ReopenAsync(replica, stopping);
    }

    /// <summary>
    /// If a slice's first or last piece is corrupt, also checks the adjacent piece in the neighbouring slice. Stops
    /// advertising that slice if its piece is corrupt too, as with a replaced file or a run of bad sectors. Otherwise
    /// it would stay advertised until the next scrub, and finding it then would interrupt the repair.
    /// </summary>
    public async Task WithdrawDamagedNeighboursAsync(LocalReplica replica, SliceVerificationResult finding)
    {
        var (first, count) = replica.Entry.GetPieceRange(finding.Slice);
        if (finding.Bad.Any(bad => bad.Piece == first)) await CheckAsync(replica, first - 1);
        if (finding.Bad.Any(bad => bad.Piece == first + count - 1)) await CheckAsync(replica, first + count);
    }

    private async Task CheckAsync(LocalReplica replica, int piece)
    {
        if (piece < 0 || piece >= replica.Entry.Pieces) return;
        var slice = replica.Entry.GetSliceIndex(piece);
        if (replica[slice] != SliceState.Held) return;
        var model = replica.GetSnapshot(replica.GetFolder(slice));
        var bad = await model.Disk.RunAsync(() => SliceVerifier.Verify(model, piece, readers()));
        // A file that cannot be opened for now says nothing about its contents.
        if (bad is { IsInconclusive: false, Fault: not PieceFault.AccessDenied })
            tracker.MarkSuspect(replica, slice, bad.Detail);
    }
}
