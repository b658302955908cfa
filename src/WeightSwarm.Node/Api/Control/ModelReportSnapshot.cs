using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// A copy of the network state, so that the <c>health</c>, <c>show</c> and <c>why</c> commands can build their reports
/// without blocking the event loop.
/// </summary>
internal sealed record ModelReportSnapshot(
    SwarmSnapshot Swarm, PeerReachability Reach, AuditSnapshot Audits, IReadOnlyList<CatalogueProposal> Proposals)
{
    public SwarmView View => Reach.View;

    /// <summary>
    /// Takes a snapshot that includes the replica audit results for one model, or for all if <paramref name="model"/>
    /// is null. Returns null if the node has no network, or has not received the network rules yet.
    /// </summary>
    public static ModelReportSnapshot? FromCore(SwarmCore? core, Hash256? model, Instant now) =>
        core?.GetReachability(now) is not { } reach ? null : new ModelReportSnapshot(
            new SwarmSnapshot(core) { View = reach.View }, reach, new AuditSnapshot(core, model), core.Proposals);
}
