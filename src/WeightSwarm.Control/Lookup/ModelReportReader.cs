using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Lookup;

/// <summary>
/// A copy of the network's state, from which <c>health</c>, <c>show</c> and <c>why</c> are computed off the core's
/// thread.
/// </summary>
internal sealed record ModelReportSnapshot(
    SwarmSnapshot Swarm, PeerReachability Reach, AuditSnapshot Audits, IReadOnlyList<CatalogueProposal> Proposals)
{
    public SwarmView View => Reach.View;
}

/// <summary>Takes the snapshots from which reports on models are computed.</summary>
public sealed class ModelReportReader(SwarmHandle swarm, DownloadJobManager jobs, Clock clock)
{
    /// <summary>
    /// Takes a snapshot with the audit results for one model, or for all if <paramref name="model"/> is null. Returns
    /// null if the node has no network, or has not received the network rules yet.
    /// </summary>
    internal Task<ModelReportSnapshot?> ReadAsync(Hash256? model, CancellationToken cancellation) => swarm.QueryAsync(
        core => core?.GetReachability(clock.Now) is not { } reach ? null : new ModelReportSnapshot(
            new SwarmSnapshot(core) { View = reach.View }, reach, new AuditSnapshot(core, model), core.Proposals),
        cancellation);

    internal ModelDependencyMapper FindDependencies(ModelReportSnapshot report) =>
        new(report.Reach, report.Proposals, jobs.Fetching);
}
