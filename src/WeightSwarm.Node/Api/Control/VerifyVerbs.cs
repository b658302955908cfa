using Grpc.Core;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>verify</c>.</summary>
internal sealed class VerifyVerbs(
    SwarmInbox inbox, Clock clock, HeldVerifier verifier, NodeStore store, CustodyTable table, FetchQueue custody)
{
    public async Task VerifyAsync(
        VerifyRequest request, IServerStreamWriter<VerifyEvent> responseStream, CancellationToken cancellation)
    {
        var started = clock.Now;
        var stream = new ProgressStream<VerifyEvent>(responseStream, clock.Time);
        var only = request.Model.Length == 0 ? (Hash256?)null
            : await inbox.AskAsync(core => ModelLookup.FindEntry(core, store, request.Model).ModelId, cancellation);
        // Reconcile first, or a model that is being reloaded would be skipped.
        await custody.ReconcileAsync().WaitAsync(cancellation);
        var models = await verifier.RunAsync(
            only, step => stream.Offer(new VerifyEvent { Progress = ProgressOf(step) }), cancellation);
        if (only is not null && models.Count == 0)
            throw new ControlException(
                ControlExit.NotFound, "not-held",
                $"this node has no part of {request.Model} to verify; `weightswarm show " +
                $"{ShellText.Word(request.Model)}` lists its holders");
        var result = new VerifyResult { Milliseconds = (ulong)clock.Now.Since(started) };
        foreach (var model in models) result.Models.Add(await ResultOfAsync(model, cancellation));
        await stream.FinishAsync(new VerifyEvent { Result = result });
    }

    private async Task<VerifiedModel> ResultOfAsync(VerifiedHolding read, CancellationToken cancellation)
    {
        var content = read.Model.Content;
        var result = new VerifiedModel
        {
            Model = await inbox.AskAsync(core => ModelReplies.Describe(core, content.Entry, table), cancellation),
            Folder = read.Model.Root,
            Slices = (uint)read.Model.Held.Count,
            SlicesDoubted = (uint)(read.Model.Doubted.Count + read.Model.Mending.Count),
            Bytes = (ulong)read.Bytes,
        };
        result.Bad.AddRange(read.Bad.Select(bad => new BadPieceInfo
        {
            Path = bad.Path,
            Slice = (uint)content.Entry.SliceOf(bad.Piece),
            Piece = (uint)bad.Piece,
            Bytes = (ulong)content.Metainfo.PieceBytes(bad.Piece),
            Fault = Word(bad.Fault),
            Detail = bad.Detail,
            Mending = !read.Model.InPlace && bad.Fault != PieceFault.Unreadable,
        }));
        return result;
    }

    private static string Word(PieceFault fault) => fault switch
    {
        PieceFault.Wrong => "wrong",
        PieceFault.Hole => "hole",
        PieceFault.Cut => "cut",
        PieceFault.Missing => "missing",
        PieceFault.NotAFile => "not-a-file",
        PieceFault.Unreadable => "unreadable",
        _ => "refused",
    };

    private static VerifyProgress ProgressOf(VerifyStep step) => new()
    {
        Model = step.Model,
        BytesDone = (ulong)step.Bytes,
        BytesTotal = (ulong)step.TotalBytes,
    };
}
