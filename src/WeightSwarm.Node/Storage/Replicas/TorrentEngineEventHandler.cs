using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Handles torrent engine events: verified pieces, failed pieces and file errors.</summary>
internal sealed class TorrentEngineEventHandler(
    ReplicaTable table, StoredSliceTracker holdings, ModelTorrentManager torrents, SliceFlusher flusher,
    InPlaceModelSeeder inPlace, DiskErrorHandler diskErrors, SharedFileCorruptionHandler shared,
    ExportedFileWriteProtector exported, DonatedVolumeMonitor volumes)
{
    /// <summary>Handles a torrent event. Late events from a torrent that has since been removed are ignored.</summary>
    public async Task OnEventAsync(TorrentEvent engineEvent, CancellationToken stopping)
    {
        if (FindReplica(engineEvent) is not { } replica) return;
        switch (engineEvent)
        {
            case PieceHashFailed piece:
                replica.Bans.OnPieceFailed();
                replica.Pieces.MarkAbsent(piece.Piece);
                holdings.Withdraw(
                    replica, replica.Entry.GetSliceIndex(piece.Piece), $"piece {piece.Piece} failed its hash check");
                break;
            case TorrentChecked: await OnTorrentCheckedAsync(replica, stopping); break;
            case TorrentFileError error: await diskErrors.OnFileErrorAsync(replica, error, stopping); break;
        }
    }

    /// <summary>Records verified pieces, unless their torrent was removed since.</summary>
    public async Task OnVerifiedAsync(VerifiedPieceBatch run, CancellationToken stopping)
    {
        var pieces = run.Close();
        if (FindReplica(run.First) is not { } replica) return;
        foreach (var piece in pieces) await OnPieceVerifiedAsync(replica, piece, stopping);
    }

    /// <summary>Handles the outcome of a slice's flush, unless the slice has since been cancelled.</summary>
    public async Task OnFlushedAsync(ReplicaWorkQueue.SliceFlushed flushed, CancellationToken stopping)
    {
        var (replica, slice) = (flushed.Replica, flushed.Slice);
        if (!table.IsCurrent(replica) || replica[slice] != SliceState.Flushing) return;
        if (flushed.Problem is { } problem)
        {
            await diskErrors.OnFlushFailedAsync(replica, slice, problem, stopping);
            return;
        }
        holdings.Hold(replica, slice);
        await shared.OnRepairedAsync(replica, slice, stopping);
        exported.Protect(replica, slice);
        if (replica.Wanted.Count > 0) await torrents.ConnectAsync(replica, stopping);
    }

    private LocalReplica? FindReplica(TorrentEvent engineEvent) =>
        Hash256.TryParseHex(engineEvent.Key, out var model) && table.Models.TryGetValue(model, out var replica)
            && replica.Key == engineEvent.Key && replica.Addition == engineEvent.AdditionId ? replica : null;

    private async Task OnPieceVerifiedAsync(LocalReplica replica, int piece, CancellationToken stopping)
    {
        // This event may predate the discovery that the piece is corrupt.
        if (replica.Pieces.IsBad(piece)
            && (await torrents.GetPiecesAsync(replica, stopping) is not { } pieces || !pieces[piece])) return;
        replica.Pieces.MarkPresent(piece);
        flusher.FlushIfComplete(replica, replica.Entry.GetSliceIndex(piece), stopping);
    }

    /// <summary>
    /// After the engine has checked a model's files, marks each held slice that lacks pieces as suspect.
    /// </summary>
    private async Task OnTorrentCheckedAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (await torrents.GetPiecesAsync(replica, stopping) is not { } pieces) return;
        replica.Pieces.ApplyScan(pieces);
        if (await inPlace.IsCausedByOwnerAsync(replica, file: null, stopping)
            || !replica.Held.Slices.All(replica.Pieces.IsComplete)
            && await volumes.HasDiskChangedAsync(replica, stopping))
            return;
        foreach (var slice in replica.Held.Slices.Where(slice => !replica.Pieces.IsComplete(slice)))
            holdings.MarkSuspect(replica, slice, $"data is missing from {replica.GetFolder(slice).Key.Folder}");
        // The engine raises no event for the pieces that it was given as verified.
        foreach (var slice in replica.Fetching.Slices) flusher.FlushIfComplete(replica, slice, stopping);
    }
}
