using Microsoft.AspNetCore.Http;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// Has custody fetch what a reader waits for. It comes like everything else that this node holds: whole slices, into a
/// donation and never beyond it, and goes as any copy does that the network can spare.
/// </summary>
internal sealed class MissingPieces(
    FetchQueue queue, CustodyTable custody, DonationLedger ledger, EngineHost host, SwarmInbox inbox,
    OriginBook origins, ModelWants wants, Clock clock)
{
    private const int HurriedPieces = 16;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50), PieceWait = TimeSpan.FromMilliseconds(100);

    /// <summary>Starts to fetch what is missing of a range; null when nothing is. The model counts as wanted until the
    /// answer is disposed of.</summary>
    /// <exception cref="LoadRefusal">Nobody has it now, it has no room here, or it may not be fetched.</exception>
    internal async Task<IDisposable?> AskAsync(ServedFile file, ByteRange range, HttpContext context)
    {
        var cancellation = context.RequestAborted;
        var entry = file.Content.Entry;
        // The model may have been catalogued a moment ago.
        if (custody.FindShared(entry) is null) await queue.ReconcileAsync().WaitAsync(cancellation);
        var here = custody.FindShared(entry);
        var (first, last) = (entry.SliceOf(file.PieceAt(range.First)), entry.SliceOf(file.PieceAt(range.Last)));
        var missing = Enumerable.Range(first, last - first + 1)
            .Where(slice => here?[slice] != SliceState.Held).ToList();
        if (missing.Count == 0) return null;
        if (BrowserRequest.HasUnknownSource(context.Request))
            throw new LoadRefusal(
                StatusCodes.Status403Forbidden, "",
                $"{file.File.Path} is not complete on this node, and a browser cannot make it fetch the rest; use a "
                    + "download tool such as curl");
        await CheckSourcesAsync(file, missing, cancellation);
        CheckRoom(file, here, missing.Where(slice => here?[slice] is null or SliceState.Missing));
        foreach (var slice in missing) queue.Start(entry.ModelId, slice);
        return wants.Want(entry.ModelId);
    }

    /// <summary>Checks that a piece may still be fetched and, optionally, that somebody has it now.</summary>
    /// <exception cref="LoadRefusal">Nobody has it, or the owner has declined the model.</exception>
    internal Task CheckAsync(ServedFile file, int piece, bool needsSource, CancellationToken cancellation) =>
        CheckSourcesAsync(file, needsSource ? [file.Content.Entry.SliceOf(piece)] : [], cancellation);

    /// <summary>Whether waiting is useless: the model is no longer shared, or an owner's file has changed.</summary>
    internal bool NeverComes(ServedFile file, int piece) =>
        custody.Models.TryGetValue(file.Content.Entry.ModelId, out var here)
        && (here != custody.FindShared(file.Content.Entry)
            || here.InPlace && here[here.Entry.SliceOf(piece)] != SliceState.Held);

    /// <summary>Waits for a piece; false when it has not come in time.</summary>
    internal async Task<bool> ArriveAsync(
        ServedFile file, int piece, TimeSpan patience, CancellationToken cancellation)
    {
        var model = file.Content.Entry.ModelId;
        var slice = file.Content.Entry.SliceOf(piece);
        // What could not begin a moment ago, or was given up since, is begun now.
        queue.Start(model, slice);
        await HurryAsync(file, piece, cancellation);
        using var timer = new PeriodicTimer(Look, clock.Time);
        for (var waited = TimeSpan.Zero; waited < patience; waited += Look)
        {
            await timer.WaitForNextTickAsync(cancellation);
            if (custody.StateOf(model, slice).Held || custody.HasPiece(model, piece)) return true;
        }
        return false;
    }

    /// <summary>The next pieces come before all others. What has come is written to its file now.</summary>
    private async Task HurryAsync(ServedFile file, int piece, CancellationToken cancellation)
    {
        var model = file.Content.Entry.ModelId;
        if (custody.Models.GetValueOrDefault(model) is not { Key: { Length: > 0 } key } here) return;
        try
        {
            await host.Engine.FlushAsync(key, cancellation);
            var end = Math.Min(piece + HurriedPieces, file.Layout.FirstPiece + file.Layout.Pieces);
            // A deadline makes the engine fetch a piece, wanted or not: into a slice without room, or a shared file.
            for (var next = piece; next < end; next++)
                if (here[here.Entry.SliceOf(next)] == SliceState.Fetching && !here.Pieces.Has(next))
                    await host.Engine.SetPieceDeadlineAsync(key, next, (next - piece + 1) * PieceWait, cancellation);
        }
        catch (TorrentEngineException)
        {
            // It was taken out of the engine just now, or a file of it failed: custody sees to that.
        }
    }

    private async Task CheckSourcesAsync(ServedFile file, List<int> slices, CancellationToken cancellation)
    {
        var entry = file.Content.Entry;
        var (without, isDeclined) = await inbox.AskAsync(
            core => (
                SourcePeers.SlicesWithoutSource(core, entry.ModelId), core?.Declines.RuleAgainst(entry) is not null),
            cancellation);
        if (isDeclined)
            throw new LoadRefusal(
                StatusCodes.Status403Forbidden, "",
                $"the owner of this node has declined {entry.Model}, so it is not fetched; `weightswarm declined` "
                    + "lists the rules");
        if (slices.Exists(without.Contains) && !origins.IsUsable(entry))
            throw LoadRefusal.NotNow(
                $"{file.File.Path} of {entry.Model} is not whole here, and no node that is present has the rest; see " +
                $"`weightswarm why {ShellText.Word(entry.Model)}`");
    }

    private void CheckRoom(ServedFile file, ModelCustody? here, IEnumerable<int> slices)
    {
        var entry = file.Content.Entry;
        var bytes = slices.Sum(entry.SliceBytes);
        if (bytes == 0) return;
        if (here is { InPlace: true })
            throw NoRoom($"the files of {entry.Model} lie in a folder of its owner, which is never written to");
        var room = ledger.Look().Where(d => d.State == DonationState.Present && !d.Rests)
            .Where(d => here is null || d.Donation.Id == here.Donation)
            .Select(d => d.RoomBytes + custody.SpareBytesIn(d.Donation.Id)).DefaultIfEmpty(0).Max();
        if (room < bytes)
            throw NoRoom(
                $"{ByteSize.Format(bytes)} of {file.File.Path} are missing here, and what this node donates has room " +
                $"for {ByteSize.Format(room)}: donate more with `weightswarm donate SIZE`");

        LoadRefusal NoRoom(string why) => new(
            StatusCodes.Status507InsufficientStorage, "",
            $"{why}; or fetch it into a folder with `weightswarm restore {ShellText.Word(entry.Model)} DIR`");
    }
}
