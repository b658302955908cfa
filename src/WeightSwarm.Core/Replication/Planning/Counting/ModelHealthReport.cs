using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>A model's risk of being lost.</summary>
public enum ModelLossRisk
{
    /// <summary>Every model slice has its target number of replicas.</summary>
    Safe,
    /// <summary>At least one model slice has fewer replicas than its target.</summary>
    Thin,
    /// <summary>At least one model slice has half of its target number of replicas, or fewer.</summary>
    Endangered,
    /// <summary>At least one model slice has only one replica.</summary>
    Critical,
    /// <summary>At least one model slice has no replica.</summary>
    Lost,
}

/// <summary>The replication health of one model, determined by its least healthy model slice.</summary>
/// <param name="Entry">The model.</param>
/// <param name="Target">Target number of replicas per slice.</param>
/// <param name="Counted">The fewest replicas that count towards the target, over all slices.</param>
/// <param name="Fetching">The fewest replicas in progress, over all slices.</param>
/// <param name="Online">The fewest online replicas, over all slices.</param>
/// <param name="WorstSlice">The first slice that has only <c>Counted</c> replicas.</param>
/// <param name="SlicesBelowTarget">Number of slices with fewer replicas than the target.</param>
/// <param name="Risk">The risk level.</param>
public sealed record ModelHealth(
    CatalogueEntry Entry, int Target, int Counted, int Fetching, int Online, int WorstSlice, int SlicesBelowTarget,
    ModelLossRisk Risk)
{
    /// <summary>
    /// Number of nodes with a complete copy of the model that counts towards its replica target; at most
    /// <see cref="Counted"/>.
    /// </summary>
    public int Whole { get; init; }
}

/// <summary>The replication health of every model in a network snapshot, in the snapshot's order.</summary>
public sealed record ModelHealthReport(ImmutableArray<ModelHealth> Models)
{
    /// <summary>Returns the name of a risk level, as read by users and programs.</summary>
    public static string FormatRisk(ModelLossRisk risk) => risk switch
    {
        ModelLossRisk.Safe => "safe",
        ModelLossRisk.Thin => "thin",
        ModelLossRisk.Endangered => "endangered",
        ModelLossRisk.Critical => "critical",
        _ => "lost",
    };

    /// <summary>Counts the models at a risk level.</summary>
    public int Count(ModelLossRisk risk) => Models.Count(model => model.Risk == risk);

    /// <summary>Builds the report by counting every model slice's replicas, without formatting explanations.</summary>
    public static ModelHealthReport FromView(SwarmView view, Instant now)
    {
        var counter = new SliceReplicaCounter(view, now);
        return new ModelHealthReport(
            [.. view.Watched.Select(model => ComputeModelHealth(counter, model, view.Policy))]);
    }

    /// <summary>
    /// Returns the risk level for a replica count. Safe is tested before critical, so one replica with a target of one
    /// is safe.
    /// </summary>
    public static ModelLossRisk GetRisk(int copies, int target) =>
        copies == 0 ? ModelLossRisk.Lost
        : copies >= target ? ModelLossRisk.Safe
        : copies == 1 ? ModelLossRisk.Critical
        : 2 * copies <= target ? ModelLossRisk.Endangered
        : ModelLossRisk.Thin;

    private static ModelHealth ComputeModelHealth(
        SliceReplicaCounter counter, ModelReplicationSnapshot model, ReplicationPolicy policy)
    {
        int counted = int.MaxValue, fetching = int.MaxValue, online = int.MaxValue, worst = 0, below = 0;
        var target = model.GetTarget(policy);
        foreach (var (slice, slices) in ColocatedSliceRange.Split(model, counter.Nodes.View))
        {
            var counts = counter.TallySlice(model, slice).Counts;
            if (counts.Durable < counted) (counted, worst) = (counts.Durable, slice);
            if (counts.Durable < target) below += slices;
            fetching = Math.Min(fetching, counts.Claims);
            online = Math.Min(online, counts.Online);
        }
        if (model.Entry.Slices == 0) counted = fetching = online = 0;
        return new ModelHealth(model.Entry, target, counted, fetching, online, worst, below, GetRisk(counted, target))
        {
            Whole = Math.Min(counted, CountWhole(counter, model)),
        };
    }

    /// <summary>
    /// Counts the complete copies of a model, at most one per failure domain. Partial copies are left out first, so
    /// that none takes the failure domain of a complete one.
    /// </summary>
    private static int CountWhole(SliceReplicaCounter counter, ModelReplicationSnapshot model)
    {
        var complete = model.Holders.RemoveAll(holder => holder.Verified.Count < model.Entry.Slices);
        if (complete.IsEmpty) return 0;
        var tally = new ModelReplicaCounter(counter.Nodes, model with { Holders = complete, Claims = [] });
        var isExcluded = new bool[complete.Length];
        foreach (var run in ColocatedSliceRange.Split(tally.Model, counter.Nodes.View))
        {
            tally.Count(run.First, withOwnClaim: true);
            for (var holder = 0; holder < complete.Length; holder++)
                isExcluded[holder] |= tally.Statuses[holder] != ReplicaCountingDecision.Counted;
        }
        return isExcluded.Count(excluded => !excluded);
    }
}
