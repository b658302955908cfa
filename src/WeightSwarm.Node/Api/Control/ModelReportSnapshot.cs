using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.State.Durability;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// A copy of the network state, so that the <c>health</c>, <c>show</c> and <c>why</c> commands can build their reports
/// without blocking the event loop.
/// </summary>
internal sealed record ModelReportSnapshot(
    SwarmSnapshot Swarm, HolderReachability Reach, AuditSnapshot Audits, IReadOnlyList<CatalogueProposal> Proposals)
{
    public SwarmView View => Reach.View;

    /// <summary>Takes a snapshot; null until the network rules have been received.</summary>
    /// <param name="core">The core, or null if there is no network.</param>
    /// <param name="model">The only model whose audit results are needed, or null for all.</param>
    public static ModelReportSnapshot? FromCore(SwarmCore? core, Hash256? model) =>
        HolderReachability.FromCore(core) is { } reach
            ? new ModelReportSnapshot(core!.Snapshot, reach, new AuditSnapshot(core, model), core.Proposals) : null;
}
