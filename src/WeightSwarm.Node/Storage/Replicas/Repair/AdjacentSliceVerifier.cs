using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>
/// Checks whether corruption extends into the adjacent slices, as with a replaced file or a run of bad sectors. Without
/// this, such a slice would stay advertised until the next scrub, and finding it then would interrupt the repair.
/// </summary>
internal sealed class AdjacentSliceVerifier(Func<IScrubReader> readers, StoredSliceTracker holdings)
{
    /// <summary>
    /// If a slice's first or last piece is corrupt, also checks the adjacent piece in the neighbouring slice. Stops
    /// advertising that slice if its piece is corrupt too. Reads at most two pieces.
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
        var (_, bad) = await HungFolderGuard.RunAsync(
            model.Disk, new SliceVerifier(model, slice, piece, readers(), startedMs: 0).VerifyNextPiece);
        // A file that cannot be opened for now says nothing about its contents.
        if (bad is { IsInconclusive: false, Fault: not PieceFault.AccessDenied })
            holdings.MarkSuspect(replica, slice, bad.Detail);
    }
}
