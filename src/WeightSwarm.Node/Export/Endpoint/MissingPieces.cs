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
/// Fetches the data that a client is waiting for. It is stored like any other replica: as complete slices, within a
/// donation's quota, and released when the network can spare it.
/// </summary>
internal sealed class MissingPieces(
    FetchQueue queue, CustodyTable custody, DonationLedger ledger, EngineHost host, SwarmInbox inbox,
    OriginBook origins, ModelWants wants, Clock clock)
{
    private const int HurriedPieces = 16;

    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50), PieceWait = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Starts fetching the missing slices of a range; returns null if there are none. The model counts as wanted until
    /// the result is disposed.
    /// </summary>
    /// <exception cref="LoadRefusal">No source is online, there is no space, or fetching is not allowed.</exception>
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
                $"{file.File.Path} is incomplete on this node, and a browser cannot make it fetch the rest; use a " +
                $"download tool such as curl");
        await CheckSourcesAsync(file, missing, cancellation);
        CheckRoom(file, here, missing.Where(slice => here?[slice] is null or SliceState.Missing));
        foreach (var slice in missing) queue.Start(entry.ModelId, slice);
        return wants.Want(entry.ModelId);
    }

    /// <summary>Checks that a piece may still be fetched and, optionally, that a source is online.</summary>
    /// <exception cref="LoadRefusal">There is no source, or the owner has declined the model.</exception>
    internal Task CheckAsync(ServedFile file, int piece, bool needsSource, CancellationToken cancellation) =>
        CheckSourcesAsync(file, needsSource ? [file.Content.Entry.SliceOf(piece)] : [], cancellation);

    /// <summary>
    /// Whether waiting is pointless because the model is no longer shared or an owner's file has changed.
    /// </summary>
    internal bool NeverComes(ServedFile file, int piece) =>
        custody.Models.TryGetValue(file.Content.Entry.ModelId, out var here)
        && (here != custody.FindShared(file.Content.Entry)
            || here.InPlace && here[here.Entry.SliceOf(piece)] != SliceState.Held);

    /// <summary>Waits for a piece; returns false on timeout.</summary>
    internal async Task<bool> ArriveAsync(
        ServedFile file, int piece, TimeSpan patience, CancellationToken cancellation)
    {
        var model = file.Content.Entry.ModelId;
        var slice = file.Content.Entry.SliceOf(piece);
        // Retry a fetch that could not start earlier or has since been cancelled.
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

    /// <summary>Flushes received pieces to their files, and prioritises the next ones.</summary>
    private async Task HurryAsync(ServedFile file, int piece, CancellationToken cancellation)
    {
        var model = file.Content.Entry.ModelId;
        if (custody.Models.GetValueOrDefault(model) is not { Key: { Length: > 0 } key } here) return;
        try
        {
            await host.Engine.FlushAsync(key, cancellation);
            var end = Math.Min(piece + HurriedPieces, file.Layout.FirstPiece + file.Layout.Pieces);
            // A deadline makes the engine fetch even an unwanted piece, which could write to an unreserved slice or a
            // shared file.
            for (var next = piece; next < end; next++)
                if (here[here.Entry.SliceOf(next)] == SliceState.Fetching && !here.Pieces.Has(next))
                    await host.Engine.SetPieceDeadlineAsync(key, next, (next - piece + 1) * PieceWait, cancellation);
        }
        catch (TorrentEngineException)
        {
            // The model was just removed from the engine, or had a file error. The replica loop handles both.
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
                $"{file.File.Path} of {entry.Model} is incomplete on this node, and no online node has the rest; see " +
                $"`weightswarm why {ShellText.Word(entry.Model)}`");
    }

    private void CheckRoom(ServedFile file, ModelCustody? here, IEnumerable<int> slices)
    {
        var entry = file.Content.Entry;
        var bytes = slices.Sum(entry.SliceBytes);
        if (bytes == 0) return;
        if (here is { InPlace: true })
            throw NoRoom($"the files of {entry.Model} are in a folder of this node's owner, which is never written to");
        var room = ledger.Look().Where(d => d.State == DonationState.Present && !d.Rests)
            .Where(d => here is null || d.Donation.Id == here.Donation)
            .Select(d => d.RoomBytes + custody.SpareBytesIn(d.Donation.Id)).DefaultIfEmpty(0).Max();
        if (room < bytes)
            throw NoRoom(
                $"{ByteSize.Format(bytes)} of {file.File.Path} is missing on this node, and its donations have only " +
                $"{ByteSize.Format(room)} of free space: donate more with `weightswarm donate SIZE`");

        LoadRefusal NoRoom(string why) => new(
            StatusCodes.Status507InsufficientStorage, "",
            $"{why}; or fetch it into a folder with `weightswarm restore {ShellText.Word(entry.Model)} DIR`");
    }
}
