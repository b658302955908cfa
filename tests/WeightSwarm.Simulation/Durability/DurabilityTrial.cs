using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.Churn;

namespace WeightSwarm.Simulation.Durability;

/// <summary>Settings for a network that loses enough slices to measure.</summary>
/// <param name="Copies">Replica target.</param>
/// <param name="LifeDays">Mean node lifetime in days.</param>
/// <param name="Days">Length of a run in days.</param>
/// <param name="Slices">Number of slices, each placed independently.</param>
/// <param name="Nodes">Number of nodes at any time.</param>
internal sealed record DurabilitySettings(int Copies, int LifeDays, int Days, int Slices, int Nodes)
{
    public ChurnSettings Churn => new()
    {
        Nodes = Nodes,
        Slices = Slices,
        SlicesPerModel = 1,
        Days = Days,
        LifeDays = LifeDays,
        Policy = new ReplicationPolicy(Copies, TimingProfile.Real, FailureDomainRule.Node, ChurnSettings.SliceBytes),
    };
}

/// <summary>Counted and predicted slice losses.</summary>
/// <param name="Counted">Mean over the seeds.</param>
/// <param name="PlusMinus">Half-width of the 95 % confidence interval of that mean.</param>
/// <param name="PredictedFromTable">The prediction that health reports, based on
/// <see cref="ReplicaRepairTimes"/>.</param>
/// <param name="PredictedFromMeasured">The prediction based on measured repair times, including surplus
/// replicas.</param>
/// <param name="ReplicaDurations">The measured repair times.</param>
internal sealed record DurabilityResult(
    double Counted, double PlusMinus, double PredictedFromTable, double PredictedFromMeasured,
    ReplicaDurations ReplicaDurations)
{
    /// <summary>
    /// Whether the count matches the prediction within the factor given in docs/internals/durability.md.
    /// </summary>
    public bool MatchesPrediction =>
        Counted / PredictedFromMeasured is >= 1 / DurabilityRun.MaxErrorFactor and <= DurabilityRun.MaxErrorFactor;

    /// <summary>Returns the highest ratio of a measured repair time to the one that health assumes.</summary>
    public double GetWorstRepairFactor(int target) => Enumerable.Range(1, target - 1)
        .Max(copies => ReplicaDurations.GetMeanRepairDays(copies) / ReplicaRepairTimes.GetMeanDays(target, copies));
}

/// <summary>
/// Runs the daemon's policy on short-lived machines and compares the losses with the birth-death chain behind health.
/// Losses within a run are correlated, because a machine takes all its slices with it, so the confidence interval is
/// computed over whole runs with Student's t.
/// </summary>
internal static class DurabilityTrial
{
    // Two-sided 95 % quantiles of Student's t for 1, 2, 3… degrees of freedom, up to 19; then 2.
    private static readonly double[] _t =
    [
        12.71, 4.30, 3.18, 2.78, 2.57, 2.45, 2.36, 2.31, 2.26, 2.23, 2.20, 2.18, 2.16, 2.14, 2.13, 2.12, 2.11, 2.10,
        2.09,
    ];

    public static DurabilityResult Run(DurabilitySettings setting, ulong firstSeed, ulong lastSeed, int jobs)
    {
        var seeds = Enumerable.Range(0, (int)(lastSeed - firstSeed) + 1).Select(i => firstSeed + (ulong)i);
        var runs = seeds.AsParallel().AsOrdered().WithDegreeOfParallelism(jobs).Select(seed =>
        {
            var world = new ChurnWorld(setting.Churn, seed, w => new GroupPolicy(w));
            world.Run();
            return world.Figures;
        }).ToList();
        var durations = new ReplicaDurations();
        foreach (var run in runs) durations.Add(run.ReplicaDurations);
        var mean = runs.Average(r => (double)r.Lost);
        var spread = runs.Count < 2 ? double.PositiveInfinity
            : Math.Sqrt(runs.Sum(r => (r.Lost - mean) * (r.Lost - mean)) / (runs.Count - 1) / runs.Count);
        return new DurabilityResult(
            mean, spread * (runs.Count < 2 ? 1 : runs.Count - 2 < _t.Length ? _t[runs.Count - 2] : 2),
            PredictLosses(setting, k => ReplicaRepairTimes.GetMeanDays(setting.Copies, k), setting.Copies),
            PredictLosses(setting, durations.GetMeanRepairDays, ReplicaDurations.MaxCopies), durations);
    }

    private static double PredictLosses(DurabilitySettings setting, Func<int, double> repairDays, int maxCopies) =>
        setting.Slices * new ReplicaLossMarkovChain(setting.LifeDays, repairDays, maxCopies)
            .ComputeLossWithin(setting.Copies, setting.Days);
}
