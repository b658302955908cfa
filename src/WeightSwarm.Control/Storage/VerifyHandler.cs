using Grpc.Core;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Handles <c>verify</c>.</summary>
public sealed class VerifyHandler(
    ModelLookup lookup, Clock clock, OnDemandModelVerifier verifier, NodeStore store, IReadOnlyReplicaTable table,
    IReplicaOperations operations, IRequiredFileVerifier files) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Verify", VerifyAsync)];

    /// <summary>Verifies one model or all, and streams the progress and the result.</summary>
    public async Task VerifyAsync(
        VerifyRequest request, IServerStreamWriter<VerifyEvent> responseStream, CancellationToken cancellation)
    {
        var started = clock.Now;
        var stream = new ThrottledProgressStream<VerifyEvent>(responseStream, clock.Time);
        List<Hash256?> ids = request.Model.Length == 0 ? [null]
            : [.. (await lookup.FindEntriesAsync(request.Model, cancellation)).Select(entry => entry.ModelId)];
        List<(CatalogueEntry, IReadOnlyList<BadFile>)> badFiles = [];
        List<ModelVerificationResult> models = [];
        foreach (var only in ids)
        {
            // First, because a model is not loaded without its manifest and .torrent.
            badFiles.AddRange(await VerifyFilesAsync(only, stream, cancellation));
            await operations.InspectAsync(only, cancellation);
            models.AddRange(await verifier.RunAsync(
                only, step => stream.Offer(new VerifyEvent { Progress = MapProgress(step) }), cancellation));
        }
        var unreadable = table.UnavailableFolders
            .Where(folder => folder.UnreadablePath is not null || folder.Missing is not null)
            .Where(folder => request.Model.Length == 0 || ids.Contains(folder.Key.Model)).ToList();
        if (request.Model.Length > 0 && models.Count + unreadable.Count + badFiles.Count == 0)
            throw new CommandException(
                ErrorCode.NotHeld,
                $"this node has no part of {request.Model} to verify; `weightswarm show " +
                $"{ShellQuoting.Quote(request.Model)}` lists its copies");
        var result = new VerifyResult { Milliseconds = (ulong)clock.Now.Since(started) };
        foreach (var model in models) result.Models.Add(await MapResultAsync(model, cancellation));
        foreach (var folder in unreadable)
            if (store.Entries.Get(folder.Key.Model) is { } entry)
                result.Models.Add(await MapUnreadableAsync(entry, folder, cancellation));
        foreach (var (entry, bad) in badFiles) await AddBadFilesAsync(result, entry, bad, cancellation);
        await stream.FinishAsync(new VerifyEvent { Result = result });
    }

    private async Task<List<(CatalogueEntry Entry, IReadOnlyList<BadFile> Bad)>> VerifyFilesAsync(
        Hash256? only, ThrottledProgressStream<VerifyEvent> stream, CancellationToken cancellation)
    {
        List<(CatalogueEntry, IReadOnlyList<BadFile>)> found = [];
        foreach (var entry in store.Entries.List().Where(entry => only is null || entry.ModelId == only))
        {
            stream.Offer(new VerifyEvent { Progress = new VerifyProgress { Model = entry.Model } });
            if (await files.VerifyAsync(entry.ModelId, cancellation) is [_, ..] bad) found.Add((entry, bad));
        }
        return found;
    }

    private async Task AddBadFilesAsync(
        VerifyResult result, CatalogueEntry entry, IReadOnlyList<BadFile> bad, CancellationToken cancellation)
    {
        var model = await lookup.DescribeAsync(entry.FirstCommit, cancellation);
        var verified = result.Models.FirstOrDefault(one => one.Model.InfoHashV2 == model.InfoHashV2);
        if (verified is null)
        {
            verified = new VerifiedModel { Model = model, Folder = store.Content.Folder };
            result.Models.Add(verified);
        }
        verified.BadFiles.AddRange(bad.OrderBy(file => file.IsRepaired).Select(
            file => new BadFileInfo { Path = file.Path, Detail = file.Describe(), Repaired = file.IsRepaired }));
    }

    private async Task<VerifiedModel> MapResultAsync(ModelVerificationResult holding, CancellationToken cancellation)
    {
        var content = holding.Model.Content;
        var result = new VerifiedModel
        {
            Model = await lookup.DescribeAsync(content.Commit, cancellation),
            Folder = holding.Model.Root,
            Slices = (uint)holding.Model.Held.Count,
            SlicesDoubted = (uint)(holding.Model.Suspect.Count + holding.Model.Repairing.Count),
            Bytes = (ulong)holding.Bytes,
        };
        result.Bad.AddRange(holding.Bad.Select(bad => new BadPieceInfo
        {
            Path = bad.Path,
            Slice = (uint)content.Entry.GetSliceIndex(bad.Piece),
            Piece = (uint)bad.Piece,
            Bytes = (ulong)content.Metainfo.GetPieceBytes(bad.Piece),
            Fault = FormatFault(bad.Fault),
            Detail = bad.Detail,
            Mending = !holding.Model.InPlace && table.FindFolder(holding.Model.Key) is { IsWritable: true }
                && bad.Fault != PieceFault.Unreadable && !bad.IsInconclusive,
        }));
        return result;
    }

    private async Task<VerifiedModel> MapUnreadableAsync(
        CatalogueEntry entry, UnavailableFolder folder, CancellationToken cancellation)
    {
        var (path, fault, problem) = folder.Missing is { } missing
            ? (missing.FirstPath, PieceFault.Missing, "is missing from its pool")
            : (folder.UnreadablePath!, PieceFault.AccessDenied, "cannot be read: permission denied");
        var bad = new BadPieceInfo
        {
            Path = Path.GetRelativePath(folder.Key.Folder, path).Split('/', 2)[^1],
            Fault = FormatFault(fault),
            Detail = $"{path} {problem}",
        };
        var model = await lookup.DescribeAsync(entry.FirstCommit, cancellation);
        return new VerifiedModel { Model = model, Folder = folder.Key.Folder, Bad = { bad } };
    }

    private static string FormatFault(PieceFault fault) => fault switch
    {
        PieceFault.HashMismatch => "wrong",
        PieceFault.Hole => "hole",
        PieceFault.Truncated => "cut",
        PieceFault.Missing => "missing",
        PieceFault.NotAFile => "not-a-file",
        PieceFault.Unreadable => "unreadable",
        _ => "refused",
    };

    private static VerifyProgress MapProgress(VerificationProgress step) => new()
    {
        Model = step.Model,
        BytesDone = (ulong)step.Bytes,
        BytesTotal = (ulong)step.TotalBytes,
    };
}
