using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Overview;

/// <summary>Handles <c>status</c>, and <c>acknowledge</c>, which turns some of its problems into notes.</summary>
public sealed class StatusHandler(
    NodeKey key, DaemonRuntimeInfo daemon, DiagnosticCollector diagnostics, IEnumerable<IStatusSource> sources,
    CopyCountAcknowledgement acknowledgement, NodeStore store) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Status", StatusAsync), new("AcknowledgeSingleCopy", AcknowledgeAsync)];

    /// <summary>Collects the reply from every <see cref="IStatusSource"/>.</summary>
    public async Task<StatusReply> StatusAsync(CancellationToken cancellation)
    {
        var reply = daemon.Describe();
        reply.NodeId = key.Id.ToString();
        reply.NodeName = store.Values.Name.Get() ?? "";
        var found = await diagnostics.CheckAsync(cancellation);
        reply.Troubles.AddRange(found.Select(DiagnosticMapper.Map));
        reply.Warnings.AddRange(
            found.Where(diagnostic => diagnostic.Kind.IsWarning).Select(diagnostic => diagnostic.ToString()));
        foreach (var source in sources) await source.AddStatusAsync(reply, cancellation);
        return reply;
    }

    private async Task<SingleCopyReply> AcknowledgeAsync(SingleCopyRequest request, CancellationToken cancellation)
    {
        if (request is { Acknowledged: true, FewCopies: true })
            await acknowledgement.AcknowledgeFewCopiesAsync(cancellation);
        else if (request.Acknowledged) await acknowledgement.AcknowledgeSingleCopyAsync(cancellation);
        else if (request.FewCopies) acknowledgement.WithdrawFewCopies();
        else acknowledgement.WithdrawSingleCopy();
        return new SingleCopyReply { Acknowledged = request.Acknowledged, FewCopies = request.FewCopies };
    }
}
