using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Node.State.Durability;

/// <summary>
/// Estimates the probability that a model is lost within a year, which happens when every replica in any one
/// <see cref="MinimalCutSet"/> is lost. See docs/internals/durability.md for the limitations. Valid for one
/// snapshot of the network; not thread-safe.
/// </summary>
internal sealed class ModelDurabilityEstimator(
    SwarmView view, Instant now, double lifetimeDays, NodeConnectivity? connectivity = null)
{
    private const double Year = 365;

    // A 10 Mbit/s uplink that is online two thirds of the time.
    private const double BytesPerHolderDay = 10e6 / 8 * 86_400 * 2 / 3;

    private readonly MinimalCutSetFinder _sets = new(view, now);
    private readonly UnplaceableSliceFinder _unwanted = new(view, now, connectivity);
    private readonly SortedDictionary<(int Target, int MaxCopies, double TransferDays), double[]> _solved = [];

    /// <summary>Returns the probability (0 to 1) of losing a model in a year; 1 if a slice has no replica.</summary>
    public double Compute(ModelReplicationSnapshot model)
    {
        var target = model.GetTarget(view.Policy);
        var sets = _sets.Find(model);
        if (sets.Count == 0) return 0;
        // Rounded, so that models of similar size share one solution.
        var transferDays = _unwanted.HasCandidate(model, sets[0].FirstSlice)
            ? Math.Round(model.Entry.Bytes / BytesPerHolderDay, 1) : double.PositiveInfinity;
        var loss = Solve(target, Math.Max(target, sets[^1].Copies), transferDays);
        // Computes 1 - product(1 - p) without losing precision for small p.
        var logKept = sets.Select(set => loss[set.Copies]).Sum(p => p < 1e-8 ? -p : Math.Log(1 - p));
        return double.IsNegativeInfinity(logKept) ? 1 : logKept > -1e-8 ? -logKept : 1 - Math.Exp(logKept);
    }

    private double[] Solve(int target, int maxCopies, double transferDays)
    {
        if (_solved.TryGetValue((target, maxCopies, transferDays), out var solved)) return solved;
        var chain = new ReplicaLossMarkovChain(
            lifetimeDays, copies => ReplicaRepairTimes.GetMeanDays(target, copies) + transferDays / copies, maxCopies);
        return _solved[(target, maxCopies, transferDays)] = chain.ComputeLossWithin(Year);
    }
}
