using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// I7, after every plan of one node: no slice waits for a fetch slot while a source that could send it has nothing to
/// send to this node. The source must be known to the node, and really be reachable and have the data. The only excuse
/// is a node at the manual's limits. Waits for a turn or for space are checked by the scenarios' deadlines.
/// </summary>
internal sealed class IdleSourceOracle(SimWorld world, SimNode node)
{
    private const int Origin = -1, MaxFetches = 64, MaxSourceSets = 16;

    public void Check()
    {
        var steps = node.Core.Plan.Steps;
        if (!steps.Any(WaitsForSlot) || node.Core.View is not { } view) return;
        // A cancelled fetch frees its slot in the next pass.
        var running = steps.Where(step => step.Action <= ReplicationPlanAction.Cancel)
            .Select(step => ListKnownSources(view, step.Model, step.Slice).ToList()).ToList();
        if (running.Count >= MaxFetches || running.DistinctBy(set => string.Join(',', set)).Count() >= MaxSourceSets)
            return;
        var busy = running.SelectMany(set => set).ToHashSet();
        foreach (var step in steps.Where(WaitsForSlot))
            foreach (var source in ListKnownSources(view, step.Model, step.Slice))
                if (!busy.Contains(source)
                    && (source == Origin || node.Transfers.CanServe(world.Nodes[source], (step.Model, step.Slice))))
                    throw new ScenarioFailedException(
                        $"I7 at {world.NowMs / 1000} s: {(source == Origin ? "the origin" : $"n{source}")} is idle " +
                        $"while slice {step.Slice} of {world.GetEntry(step.Model).Model} waits on n{node.Number}. " +
                        $"Its plan: {node.DescribePlan()}");
    }

    /// <summary>Whether a step waits for the node's other fetches.</summary>
    public static bool WaitsForSlot(ReplicationPlanStep step) => step.Action == ReplicationPlanAction.Wait
        && step.Reason.Contains("must first fetch", StringComparison.Ordinal);

    private IEnumerable<int> ListKnownSources(SwarmView view, Hash256 model, int slice)
    {
        if (node.Transfers.Origins.Contains(model)) yield return Origin;
        foreach (var holder in view.Find(model)?.Holders ?? [])
            if (((holder.Verified.Contains(slice) && !holder.Unavailable.Contains(slice))
                || holder.Trash.Contains(slice))
                && view.Nodes.GetValueOrDefault(holder.Node) is { IsAway: false }
                && !view.FailedAudits.ContainsKey(new(holder.Node, model, slice))
                && world.FindNode(holder.Node) is { } source)
                yield return source.Number;
    }
}
