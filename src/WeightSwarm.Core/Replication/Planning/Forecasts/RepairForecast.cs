using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>The predicted state of one model after all nodes have finished their repairs.</summary>
/// <param name="Entry">The model.</param>
/// <param name="Target">Target number of replicas.</param>
/// <param name="Copies">Durable replicas of the worst slice before repair.</param>
/// <param name="Repaired">Durable replicas of the worst slice after repair.</param>
/// <param name="Risk">The risk level before repair.</param>
/// <param name="BytesToCopy">Bytes that will be copied.</param>
/// <param name="BytesUnplaced">Bytes of needed replicas that no node can take.</param>
public sealed record ModelRepairForecast(
    CatalogueEntry Entry, int Target, int Copies, int Repaired, ModelLossRisk Risk, long BytesToCopy,
    long BytesUnplaced);

/// <summary>
/// Predicts the outcome of all pending repairs from the planner's <see cref="SpaceAllocation"/>, ignoring time. No node
/// is assumed to make room.
/// </summary>
internal static class RepairForecast
{
    /// <summary>Returns the predicted state of every model after repair, in the order of the view's models.</summary>
    public static ImmutableArray<ModelRepairForecast> Compute(SwarmView view, Instant now)
    {
        // Treat the local node like any other: it may be absent, and it may be a source.
        view = view with { Self = default, Policy = view.Policy with { RebalancesWhenFull = false } };
        var nodes = new PlannerNodeTable(view, now);
        var allocation = new SpaceAllocation(nodes, view.Models, new LocalPlacementLimits { Origins = [] });
        var reach = PeerReachability.FromView(view, now);
        return [.. view.Models.Select(model => ToForecast(allocation.Find(model.Entry.ModelId)!, nodes, reach))];
    }

    private static ModelRepairForecast ToForecast(ModelAllocation model, PlannerNodeTable nodes, PeerReachability reach)
    {
        var risks = model.Runs.Select(run => ModelHealthReport.GetRisk(run.Replicas.Tally))
            .DefaultIfEmpty(ModelLossRisk.Lost).Concat(ListCommitRisks(model.View, nodes, reach));
        var risk = ModelArrival.IsArriving(model.View) ? ModelLossRisk.Arriving : risks.Max();
        return new ModelRepairForecast(
            model.View.Entry, model.View.GetTarget(nodes.View.Policy),
            Copies: model.Runs.Select(run => run.Replicas.Tally.Counts.Durable).DefaultIfEmpty().Min(),
            Repaired: model.Runs.Select(CountRepaired).DefaultIfEmpty().Min(), risk,
            BytesToCopy: model.Runs.Sum(run => run.Takers.Length * run.Bytes),
            BytesUnplaced: model.Runs.Sum(run => (run.Replicas.Tally.Need - run.Added) * run.Bytes));
    }

    // A fetch cannot finish once every copy of its slice is gone.
    private static int CountRepaired(SliceRun run) =>
        run.Replicas.Tally is { IsLost: false, Counts: var counts } ? counts.Durable + counts.Claims + run.Added : 0;

    /// <summary>Rates a model's main commit, whose small files may have fewer copies than its weights.</summary>
    private static IEnumerable<ModelLossRisk> ListCommitRisks(
        ModelView model, PlannerNodeTable nodes, PeerReachability reach) => model.Entry.Attachments.IsEmpty ? []
        : CommitHealth.List(reach, nodes, model).Where(commit => commit.Group.IsMain)
            // A forecast counts only copies, so it has neither of these levels.
            .Select(commit => commit.Risk is ModelLossRisk.Unreachable or ModelLossRisk.Checking
                ? ModelLossRisk.Critical : commit.Risk);
}
