using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Handles torrent engine events: verified pieces, failed pieces and file errors.</summary>
internal sealed class EngineEvents(
    CustodyTable table, HoldingBook holdings, ModelTorrents torrents, SliceSecurer securer, FilesInPlace inPlace,
    DiskRefusals refusals, SharedDamage shared,
    ExportedFiles exported)
{
    /// <summary>Handles a torrent event. Late events from a torrent that has since been removed are ignored.</summary>
    public async Task HappenedAsync(TorrentEvent happened, CancellationToken stopping)
    {
        if (FindCustody(happened) is not { } custody) return;
        switch (happened)
        {
            case PieceFailed piece:
                custody.Bans.PieceFailed();
                custody.Pieces.Lost(piece.Piece);
                holdings.Withdraw(
                    custody, custody.Entry.SliceOf(piece.Piece), $"piece {piece.Piece} failed its hash check");
                break;
            case TorrentChecked: await CheckedAsync(custody, stopping); break;
            case TorrentFileError error: await refusals.FailedAsync(custody, error, stopping); break;
        }
    }

    /// <summary>Records verified pieces, unless their torrent was removed since.</summary>
    public async Task OnVerifiedAsync(PieceRun run, CancellationToken stopping)
    {
        var pieces = run.Close();
        if (FindCustody(run.First) is not { } custody) return;
        foreach (var piece in pieces) await VerifiedAsync(custody, piece, stopping);
    }

    /// <summary>
    /// Handles the success or failure of a slice's flush. Ignored if the slice has since been cancelled.
    /// </summary>
    public async Task SecuredAsync(FetchQueue.Secured secured, CancellationToken stopping)
    {
        var (custody, slice) = (secured.Custody, secured.Slice);
        if (!table.Has(custody) || custody[slice] != SliceState.Securing) return;
        if (secured.Problem is { } problem)
        {
            await refusals.NotSecuredAsync(custody, slice, problem, stopping);
            return;
        }
        holdings.Hold(custody, slice);
        await shared.MendedAsync(custody, slice, stopping);
        exported.Protect(custody, slice);
        if (custody.Wanted.Count > 0) await torrents.ConnectAsync(custody, stopping);
    }

    private ModelCustody? FindCustody(TorrentEvent happened) =>
        table.Models.Values.FirstOrDefault(c => c.Key == happened.Key && c.Addition == happened.Addition);

    private async Task VerifiedAsync(ModelCustody custody, int piece, CancellationToken stopping)
    {
        // This event may predate the discovery that the piece is corrupt.
        if (custody.Pieces.IsBad(piece)
            && (await torrents.PiecesAsync(custody, stopping) is not { } pieces || !pieces[piece])) return;
        custody.Pieces.Arrived(piece);
        securer.SecureIfComplete(custody, custody.Entry.SliceOf(piece), stopping);
    }

    /// <summary>
    /// Applies the engine's scan of the folder: withdraws held slices that are missing, and flushes newly found ones as
    /// if they had just been fetched.
    /// </summary>
    private async Task CheckedAsync(ModelCustody custody, CancellationToken stopping)
    {
        if (await torrents.PiecesAsync(custody, stopping) is not { } pieces) return;
        custody.Pieces.Found(pieces);
        if (await inPlace.IsOwnersDoingAsync(custody, file: null, stopping)) return;
        foreach (var slice in custody.Held.Slices.Where(slice => !custody.Pieces.IsComplete(slice)))
            holdings.Withdraw(custody, slice, $"its pieces are no longer in {custody.LocalKey.Folder}");
        if (!custody.ChecksFirst) return;
        // Suspect slices must be re-verified first, and trashed slices stay in the trash.
        for (var slice = 0; slice < custody.Entry.Slices; slice++)
            if (custody[slice] is SliceState.Missing or SliceState.Fetching && custody.Pieces.IsComplete(slice))
                securer.Secure(custody, slice, stopping);
    }
}
