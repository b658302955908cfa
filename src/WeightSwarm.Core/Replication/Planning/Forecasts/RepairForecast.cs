using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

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
/// Predicts the outcome of all pending repairs by applying the planner's rules to every node, ignoring time. Replicas
/// are placed in rounds, ordered by <see cref="ModelView.GetSpacePriority"/>, and each uses up free space.
/// Deterministic and not thread-safe.
/// </summary>
internal sealed class RepairForecast(PlannerNodeTable nodes)
{
    private readonly ReplicaPlacementPredictor _placement = new(nodes);
    private PeerReachability? _reach;

    /// <summary>Returns the predicted state of every model after repair, in the order of the view's models.</summary>
    public static ImmutableArray<ModelRepairForecast> Compute(SwarmView view, Instant now) =>
        // Treat the local node like any other: it may be absent, and it may be a source.
        new RepairForecast(new PlannerNodeTable(view with { Self = default }, now)).Run();

    private sealed class SliceAwaitingReplicas(
        ModelReplicaCounter counter, int slice, SliceReplicaTally tally, RepairPriority priority)
    {
        public ModelReplicaCounter Counter => counter;
        public int Slice => slice;
        public RepairPriority Priority => priority;
        public int Online => tally.Counts.Online;
        public int Copies { get; set; } = tally.Counts.Durable;
        public int Remaining { get; set; } = tally.Need;
        public long Bytes { get; } = counter.Model.Entry.GetSliceBytes(slice);
        public List<int> Placed { get; } = [];
    }

    private sealed class ModelTotals(ModelView model)
    {
        public ModelView Model => model;
        public int[] Before { get; } = new int[model.Entry.Slices];
        public int[] After { get; } = new int[model.Entry.Slices];
        public ModelLossRisk Risk { get; set; } = model.Entry.Slices == 0 ? ModelLossRisk.Lost : ModelLossRisk.Safe;
        public long Copied { get; set; }
        public long Unplaced { get; set; }
    }

    private ImmutableArray<ModelRepairForecast> Run()
    {
        var allTotals = new List<ModelTotals>();
        var needs = new List<(SliceAwaitingReplicas Need, ModelTotals Totals)>();
        foreach (var model in nodes.View.Models) allTotals.Add(CollectNeeds(model, needs));
        needs.Sort((a, b) => Compare(a.Need, b.Need));
        // Each round gives one more replica to every slice of the most urgent level.
        while (needs.Count > 0)
        {
            var level = needs.Min(one => GetPriority(one.Need));
            foreach (var (need, totals) in needs)
                if (GetPriority(need) == level)
                    PlaceOne(need, totals);
            needs.RemoveAll(one => one.Need.Remaining == 0);
        }
        return [.. allTotals.Select(ToForecast)];
    }

    private (int, int) GetPriority(SliceAwaitingReplicas need) =>
        need.Counter.Model.GetSpacePriority(need.Copies, nodes.View.Policy);

    private ModelTotals CollectNeeds(ModelView model, List<(SliceAwaitingReplicas, ModelTotals)> needs)
    {
        var counter = new ModelReplicaCounter(nodes, model);
        var totals = new ModelTotals(model);
        for (var slice = 0; slice < model.Entry.Slices; slice++)
        {
            var tally = counter.Count(slice, withOwnClaim: true).Tally;
            totals.Before[slice] = tally.Counts.Durable;
            if (ModelHealthReport.GetRisk(tally) > totals.Risk) totals.Risk = ModelHealthReport.GetRisk(tally);
            // A fetch cannot finish once every copy of its slice is gone.
            totals.After[slice] = tally.IsLost ? 0 : tally.Counts.Durable + tally.Counts.Claims;
            var priority = RepairPriority.Compute(nodes, model, tally, tally.Urgency);
            if (tally.Need > 0 && tally.Sources > 0)
                needs.Add((new SliceAwaitingReplicas(counter, slice, tally, priority), totals));
            else totals.Unplaced += tally.Need * model.Entry.GetSliceBytes(slice);
        }
        if (!model.Entry.Attachments.IsEmpty) AddCommitRisk(model, totals);
        return totals;
    }

    /// <summary>Raises a model's risk to that of its main commit, whose small files may have fewer copies.</summary>
    private void AddCommitRisk(ModelView model, ModelTotals totals)
    {
        _reach ??= PeerReachability.FromView(nodes.View, nodes.Now);
        foreach (var commit in CommitHealth.List(_reach, nodes, model).Where(commit => commit.Group.IsMain))
        {
            // A forecast counts only copies, so it has neither of these levels.
            var risk = commit.Risk is ModelLossRisk.Unreachable or ModelLossRisk.Checking
                ? ModelLossRisk.Critical : commit.Risk;
            if (risk > totals.Risk) totals.Risk = risk;
        }
    }

    /// <summary>Gives one replica to the node that would fetch it, or records that no node can.</summary>
    private void PlaceOne(SliceAwaitingReplicas need, ModelTotals totals)
    {
        var counted = need.Counter.Count(need.Slice, withOwnClaim: true);
        foreach (var node in need.Placed)
        {
            counted.Marks.MarkHolding(node);
            counted.Marks.MarkOccupied(node);
        }
        var untrustedPlaces = counted.ProbationLeft - need.Placed.Count(node => nodes.OnProbation[node]);
        var found = _placement.FindFirst(counted, need.Bytes, withProbation: untrustedPlaces > 0);
        need.Copies++;
        if (found < 0)
        {
            totals.Unplaced += need.Remaining * need.Bytes;
            need.Remaining = 0;
            return;
        }
        need.Placed.Add(found);
        nodes.FreeBytes[found] -= need.Bytes;
        totals.Copied += need.Bytes;
        // A node in an unknown place stops counting once a located one has the slice, so this adds no replica.
        var replacesUnlocated = need.Placed.Count == 1 && counted.ReliesOnUnlocated && !nodes.Nodes[found].IsUnlocated;
        if (replacesUnlocated) return;
        need.Remaining--;
        totals.After[need.Slice]++;
    }

    private ModelRepairForecast ToForecast(ModelTotals totals)
    {
        var (entry, target) = (totals.Model.Entry, totals.Model.GetTarget(nodes.View.Policy));
        var before = totals.Before.DefaultIfEmpty().Min();
        return new ModelRepairForecast(
            entry, target, before, totals.After.DefaultIfEmpty().Min(), totals.Risk, totals.Copied, totals.Unplaced);
    }

    /// <summary>
    /// Orders model slices by repair priority like <see cref="ReplicaDeficit.Compare"/>, but without the criteria that
    /// differ between nodes.
    /// </summary>
    private static int Compare(SliceAwaitingReplicas a, SliceAwaitingReplicas b)
    {
        var order = (a.Priority, a.Online).CompareTo((b.Priority, b.Online));
        if (order != 0) return order;
        var model = a.Counter.Model.Entry.ModelId.CompareTo(b.Counter.Model.Entry.ModelId);
        return model != 0 ? model : a.Slice.CompareTo(b.Slice);
    }
}
