using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>The replication health of one model, determined by its least healthy model slice.</summary>
/// <param name="Entry">The model.</param>
/// <param name="Target">Target number of replicas per slice.</param>
/// <param name="Counted">The fewest replicas that count towards the target, over all slices.</param>
/// <param name="Fetching">The fewest replicas in progress, over all slices.</param>
/// <param name="Online">The fewest counted replicas whose node and disk are online, over all slices.</param>
/// <param name="WorstSlice">The first slice that has only <c>Counted</c> replicas.</param>
/// <param name="SlicesBelowTarget">Number of slices with fewer replicas than the target.</param>
/// <param name="Risk">
/// The worse of the risk levels of the weights and of <see cref="NamedCommit"/>, or else of the commit that the name
/// leads to.
/// </param>
public sealed record ModelHealth(
    CatalogueEntry Entry, int Target, int Counted, int Fetching, int Online, int WorstSlice, int SlicesBelowTarget,
    ModelLossRisk Risk)
{
    /// <summary>The risk level of the weights alone, on which any decision to copy them must be based.</summary>
    public ModelLossRisk WeightsRisk { get; } = Risk;

    /// <summary>Whether every slice has a copy, even one that does not count.</summary>
    internal bool HasWeights => WeightsRisk is not (ModelLossRisk.Arriving or >= ModelLossRisk.Checking);

    /// <summary>The one commit that was rated on request; null if the model was rated as a whole.</summary>
    public ModelCommit? NamedCommit { get; init; }

    /// <summary>
    /// The attached commits that are lost, and those that a name leads to and some holder may lack. With a
    /// <see cref="NamedCommit"/>, only that one, if some holder may lack it.
    /// </summary>
    public ImmutableArray<CommitHealth> Commits { get; init; } = [];

    /// <summary>
    /// Number of nodes with a complete copy of the model that counts towards its replica target; at most
    /// <see cref="Counted"/>.
    /// </summary>
    public int Whole { get; init; }

    /// <summary>
    /// How far <see cref="Counted"/> falls when the replicas that are being handed over are deleted. Like the planner,
    /// the risk level does not rely on them.
    /// </summary>
    public int Leaving { get; init; }

    /// <summary>The fewest staying replicas that are online or whose node is away as usual, over all slices.</summary>
    public int Expected { get; init; }

    /// <summary>
    /// Like <see cref="Expected"/>, but includes the replicas whose handover has no deadline, since it cannot delete a
    /// last copy. Alerts rely on them, but the risk level does not.
    /// </summary>
    public int Kept { get; init; }

    /// <summary>The number of <see cref="Expected"/> replicas below which the model cannot be safe.</summary>
    public int Needed => Math.Min(2, Target);

    /// <summary>Whether too few <see cref="Expected"/> replicas remain without those that have no path.</summary>
    public bool LacksPath { get; init; }

    /// <summary>The holders whose copies are paused, unchecked or on probation, in the order of their ids.</summary>
    public ImmutableArray<(NodeId Node, HolderCondition Condition)> Conditions { get; init; } = [];

    /// <summary>The holders that this node cannot read from.</summary>
    public UnreachableModelReplicas Unreachable { get; init; } = UnreachableModelReplicas.None;
}

/// <summary>
/// The verdict on every model in a network snapshot, in the snapshot's order. Every report takes its risk level from
/// here.
/// </summary>
public sealed record ModelHealthReport(ImmutableArray<ModelHealth> Models)
{
    /// <summary>Counts the models at a risk level.</summary>
    public int Count(ModelLossRisk risk) => Models.Count(model => model.Risk == risk);

    /// <summary>Builds the report for a node that can connect to every node that is online.</summary>
    public static ModelHealthReport FromView(SwarmView view, Instant now) =>
        Compute(PeerReachability.FromView(view, now));

    /// <summary>Builds the report by counting every model slice's replicas, without formatting explanations.</summary>
    public static ModelHealthReport Compute(PeerReachability reach) => new([.. Enumerate(reach)]);

    /// <summary>Rates the models one at a time, for a caller that need not keep all the results.</summary>
    public static IEnumerable<ModelHealth> Enumerate(PeerReachability reach) => Enumerate(reach, named: []);

    /// <summary>
    /// Like <see cref="Enumerate(PeerReachability)"/>, but a model with commits among <paramref name="named"/> gets the
    /// rating of the worst of those, whatever the state of its other commits is.
    /// </summary>
    public static IEnumerable<ModelHealth> Enumerate(PeerReachability reach, ImmutableArray<ModelCommit> named)
    {
        var nodes = new PlannerNodeTable(reach.View, reach.Now);
        if (named.IsEmpty) return reach.View.Models.Select(model => ComputeModelHealth(reach, nodes, model));
        return reach.View.Models.Select(model => RateNamed(model) ?? ComputeModelHealth(reach, nodes, model));

        ModelHealth? RateNamed(ModelView model) => named.Where(commit => commit.ModelId == model.Entry.ModelId)
            .Select(commit => ComputeCommitHealth(reach, nodes, model, commit)).MaxBy(health => health.Risk);
    }

    /// <summary>Returns the slices that make a watched model lost, or that have yet to arrive.</summary>
    public static SliceSet GetLostSlices(SwarmView view, Instant now, ModelView model)
    {
        var counter = new ModelReplicaCounter(new PlannerNodeTable(view, now), model);
        List<int> lost = [];
        foreach (var (slice, slices) in ColocatedSliceRange.Split(model, view))
            if (counter.Count(slice, withOwnClaim: true).Tally.IsLost && !AwaitsDiskCheck(view, model, slice, slices))
                lost.AddRange(Enumerable.Range(slice, slices));
        return SliceSet.Create(lost);
    }

    private static bool AwaitsDiskCheck(SwarmView view, ModelView model, int firstSlice, int slices) =>
        view.IsUnchecked(model.Entry.ModelId, firstSlice, slices) || view.FindChecker(model.Entry.ModelId) is not null;

    /// <summary>
    /// Returns the risk level of a slice. Safe is tested before critical, so one replica with a target of one is safe.
    /// </summary>
    internal static ModelLossRisk GetRisk(SliceReplicaTally tally)
    {
        var (copies, target) = (tally.Counts.StayingDurable, tally.Counts.Target);
        return tally.IsLost ? ModelLossRisk.Lost
            : tally.IsWithheld ? ModelLossRisk.Unreachable
            : copies >= target ? ModelLossRisk.Safe
            : copies <= 1 ? ModelLossRisk.Critical
            : 2 * copies <= target ? ModelLossRisk.Endangered
            : ModelLossRisk.Thin;
    }

    private static ModelHealth ComputeModelHealth(PeerReachability reach, PlannerNodeTable nodes, ModelView model)
    {
        var weights = RateWeights(reach, nodes, model);
        if (model.Entry.Attachments.IsEmpty || !weights.HasWeights) return weights;
        var commits = CommitHealth.List(reach, nodes, model);
        var risks = commits.Where(commit => commit.Group.IsMain).Select(commit => commit.Risk);
        return weights with { Commits = commits, Risk = risks.Append(weights.Risk).Max() };
    }

    private static ModelHealth ComputeCommitHealth(
        PeerReachability reach, PlannerNodeTable nodes, ModelView model, ModelCommit commit)
    {
        var weights = RateWeights(reach, nodes, model) with { NamedCommit = commit };
        if (!weights.HasWeights) return weights;
        if (CommitHealth.Find(reach, nodes, model, commit) is not { } files) return weights;
        return weights with { Commits = [files], Risk = files.Risk > weights.Risk ? files.Risk : weights.Risk };
    }

    /// <summary>Rates a model's slices, without its attached commits.</summary>
    internal static ModelHealth RateWeights(PeerReachability reach, PlannerNodeTable nodes, ModelView model)
    {
        reach = reach.ForModel(model.Entry);
        var most = model.Entry.Slices == 0 ? 0 : int.MaxValue;
        int counted = most, fetching = most, online = most, expected = most, usable = most, worst = 0, below = 0;
        var (target, counter) = (model.GetTarget(reach.View.Policy), new ModelReplicaCounter(nodes, model));
        var (staying, kept, risk) = (most, most, model.Entry.Slices == 0 ? ModelLossRisk.Lost : ModelLossRisk.Safe);
        foreach (var (slice, slices) in ColocatedSliceRange.Split(model, reach.View))
        {
            var countedSlice = counter.Count(slice, withOwnClaim: true);
            var tally = countedSlice.Tally;
            var counts = tally.Counts;
            if (counts.Durable < counted) (counted, worst) = (counts.Durable, slice);
            var isChecking = tally.IsLost && AwaitsDiskCheck(reach.View, model, slice, slices);
            var level = isChecking ? ModelLossRisk.Checking : GetRisk(tally);
            if (level > risk) risk = level;
            staying = Math.Min(staying, counts.StayingDurable);
            if (counts.StayingDurable < target) below += slices;
            fetching = Math.Min(fetching, counts.Claims);
            var copies = reach.CountCopies(countedSlice);
            online = Math.Min(online, copies.Online);
            expected = Math.Min(expected, copies.Expected);
            kept = Math.Min(kept, copies.Kept);
            usable = Math.Min(usable, copies.Expected - copies.NoPath);
        }
        var (needed, unreachable) = (Math.Min(2, target), reach.Check(model));
        var lacksPath = usable < needed && expected >= needed;
        var isUnreachable = unreachable.Slices > 0 || lacksPath;
        if (ModelArrival.IsArriving(model)) risk = ModelLossRisk.Arriving;
        // The worse levels already call for action, and say how few copies are left.
        else if (risk <= ModelLossRisk.Thin && isUnreachable) risk = ModelLossRisk.Unreachable;
        else if (risk < ModelLossRisk.Unreachable && expected < needed) risk = ModelLossRisk.Critical;
        return new ModelHealth(model.Entry, target, counted, fetching, online, worst, below, risk)
        {
            Whole = Math.Min(counted, CountWhole(nodes, counter)),
            Leaving = counted - staying,
            Expected = expected,
            Kept = kept,
            LacksPath = lacksPath,
            Unreachable = unreachable,
            Conditions =
            [
                .. model.Holders.Select(holder => (holder.Node, Condition: nodes.Conditions.Get(holder)))
                    .Where(holder => holder.Condition != HolderCondition.None),
            ],
        };
    }

    /// <summary>
    /// Counts the complete copies of a model, at most one per failure domain. Partial copies are left out first, so
    /// that none takes the failure domain of a complete one.
    /// </summary>
    private static int CountWhole(PlannerNodeTable nodes, ModelReplicaCounter counter)
    {
        var model = counter.Model;
        var complete = model.Holders.RemoveAll(holder => holder.Verified.Count < model.Entry.Slices);
        if (complete.IsEmpty) return 0;
        if (complete.Length < model.Holders.Length || !model.Claims.IsEmpty)
            counter = new ModelReplicaCounter(nodes, model with { Holders = complete, Claims = [] });
        var isExcluded = new bool[complete.Length];
        foreach (var run in ColocatedSliceRange.Split(counter.Model, nodes.View))
        {
            var statuses = counter.Count(run.First, withOwnClaim: true).Statuses;
            for (var holder = 0; holder < complete.Length; holder++)
                isExcluded[holder] |= statuses[holder] != ReplicaCountingDecision.Counted;
        }
        return isExcluded.AsSpan().Count(false);
    }
}
