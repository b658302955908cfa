using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Node.State.Durability;

/// <summary>
/// Estimates the probability that a model is lost within a year. Model slices are placed in groups that fail together,
/// so each group is represented by its least replicated slice. See docs/internals/durability.md for the limitations.
/// Valid for one snapshot of the network; not thread-safe.
/// </summary>
internal sealed class ModelLossEstimator(
    SwarmView view, Instant now, double lifetimeDays, NodeConnectivity? connectivity = null)
{
    private const double Year = 365;

    private readonly SliceReplicaCounter _counter = new(view, now);
    private readonly UnplaceableSliceFinder _unwanted = new(view, now, connectivity);
    private readonly SortedDictionary<(int Target, int MaxCopies, bool Repairs), double[]> _solved = [];

    /// <summary>Returns the probability (0 to 1) of losing a model in a year; 1 if any part has no replica.</summary>
    public double Compute(ModelReplicationSnapshot model)
    {
        var target = model.GetTarget(view.Policy);
        var groups = CountGroupReplicas(model);
        var maxCopies = Math.Max(target, groups.Max());
        var worst = Array.IndexOf(groups, groups.Min()) * RendezvousHashing.GetGroupSize(model.Entry);
        var loss = Solve(target, maxCopies, _unwanted.HasCandidate(model, worst));
        // Computes 1 - product(1 - p) without losing precision for small p.
        var logKept = groups.Sum(copies => Math.Log(1 - loss[copies]) is var log && loss[copies] < 1e-8
            ? -loss[copies] : log);
        return double.IsNegativeInfinity(logKept) ? 1 : logKept > -1e-8 ? -logKept : 1 - Math.Exp(logKept);
    }

    /// <summary>Returns the lowest replica count in each group of model slices that are placed together.</summary>
    private int[] CountGroupReplicas(ModelReplicationSnapshot model)
    {
        var size = RendezvousHashing.GetGroupSize(model.Entry);
        var groups = new int[(model.Entry.Slices + size - 1) / size];
        Array.Fill(groups, int.MaxValue);
        for (var slice = 0; slice < model.Entry.Slices; slice++)
            groups[slice / size] = Math.Min(groups[slice / size], _counter.Count(model, slice).Durable);
        return groups;
    }

    private double[] Solve(int target, int maxCopies, bool repairs)
    {
        if (_solved.TryGetValue((target, maxCopies, repairs), out var solved)) return solved;
        var chain = new ReplicaLossMarkovChain(
            lifetimeDays, repairs ? copies => ReplicaRepairTimes.GetMeanDays(target, copies)
                : ReplicaRepairTimes.Never, maxCopies);
        return _solved[(target, maxCopies, repairs)] = chain.ComputeLossWithin(Year);
    }
}
