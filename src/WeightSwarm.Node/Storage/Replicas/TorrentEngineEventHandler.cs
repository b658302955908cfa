using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Handles torrent engine events: verified pieces, failed pieces and file errors.</summary>
internal sealed class TorrentEngineEventHandler(
    TorrentEngineHost host, ReplicaWorkQueue queue, ReplicaTable table, StoredSliceTracker tracker,
    BenignFaultDetector benignFaults, DiskErrorHandler diskErrors)
{
    /// <summary>Queues the engine's events for the replica loop until the daemon stops.</summary>
    public async Task PumpAsync(CancellationToken stopping)
    {
        VerifiedPieceBatch? open = null;
        await foreach (var engineEvent in host.Engine.ReadEventsAsync(stopping))
        {
            if (engineEvent is not PieceVerified piece)
            {
                // Later pieces must not overtake this event.
                open = null;
                queue.Post(token => OnEventAsync(engineEvent, token), ParseModel(engineEvent));
            }
            else if (open?.TryAppend(piece) != true)
            {
                var batch = open = new VerifiedPieceBatch(piece);
                queue.Post(token => OnVerifiedAsync(batch, token), ParseModel(piece));
            }
        }
    }

    /// <summary>Handles a torrent event. Late events from a torrent that has since been removed are ignored.</summary>
    public async Task OnEventAsync(TorrentEvent engineEvent, CancellationToken stopping)
    {
        if (FindReplica(engineEvent) is not { } replica) return;
        switch (engineEvent)
        {
            case PieceHashFailed piece:
                replica.Bans.OnPieceFailed();
                replica.Pieces.MarkAbsent(piece.Piece);
                tracker.Withdraw(
                    replica, replica.Entry.GetSliceIndex(piece.Piece), $"piece {piece.Piece} failed its hash check");
                break;
            case TorrentChecked: await OnTorrentCheckedAsync(replica, stopping); break;
            case TorrentFileError error: await diskErrors.OnFileErrorAsync(replica, error, stopping); break;
        }
    }

    /// <summary>Records verified pieces, unless their torrent was removed since.</summary>
    private async Task OnVerifiedAsync(VerifiedPieceBatch batch, CancellationToken stopping)
    {
        var pieces = batch.Close().ToList();
        if (FindReplica(batch.First) is not { } replica) return;
        foreach (var piece in pieces)
            // This event may predate the discovery that the piece is corrupt.
            if (!replica.Pieces.IsBad(piece)
                || (await host.Engine.GetPiecesAsync(replica.Key, stopping))?[piece] == true)
                replica.Pieces.MarkPresent(piece);
        SliceFlusher.StartWriteBack(replica, pieces.Count * replica.Entry.PieceLength);
        if (replica.Fetching.Slices.Any(replica.Pieces.IsComplete)) replica.MarkDirty();
    }

    private static Hash256? ParseModel(TorrentEvent engineEvent) =>
        Hash256.TryParseHex(engineEvent.Key, out var model) ? model : null;

    private LocalReplica? FindReplica(TorrentEvent engineEvent) =>
        ParseModel(engineEvent) is { } model && table.Models.TryGetValue(model, out var replica)
            && replica.Key == engineEvent.Key && replica.Addition == engineEvent.AdditionId ? replica : null;

    /// <summary>
    /// After the engine has checked a model's files, marks each held slice that lacks pieces as suspect.
    /// </summary>
    private async Task OnTorrentCheckedAsync(LocalReplica replica, CancellationToken stopping)
    {
        if (await host.Engine.GetPiecesAsync(replica.Key, stopping) is not { } pieces) return;
        replica.Pieces.ApplyScan(pieces);
        var mayHaveFault = replica.InPlace || !replica.Held.Slices.All(replica.Pieces.IsComplete);
        if (mayHaveFault && await benignFaults.IsBenignAsync(replica, file: null, mayBeDenied: false, stopping)) return;
        foreach (var slice in replica.Held.Slices.Where(slice => !replica.Pieces.IsComplete(slice)))
            tracker.MarkSuspect(replica, slice, $"data is missing from {replica.GetFolder(slice).Key.Folder}");
        // The engine raises no event for the pieces that it was given as verified.
        if (replica.IsBusy) replica.MarkDirty();
    }
}
