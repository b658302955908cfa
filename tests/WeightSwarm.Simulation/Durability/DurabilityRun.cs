using System.Globalization;
using WeightSwarm.Simulation.Reports;

namespace WeightSwarm.Simulation.Durability;

/// <summary>The durability command: compares the loss probability that health reports with simulated losses.</summary>
internal static class DurabilityRun
{
    /// <summary>
    /// Maximum factor between counted losses and the Markov chain's prediction from measured repair times. See
    /// docs/internals/durability.md.
    /// </summary>
    public const double MaxErrorFactor = 2;

    /// <summary>
    /// Maximum factor by which a measured repair time may exceed the one that health assumes. Repairs are far more
    /// frequent than losses, so this check can be tight.
    /// </summary>
    public const double MaxRepairFactor = 1.2;

    private static readonly DurabilitySettings[] _settings =
    [
        new(2, 30, 90, 4_000, 300), new(2, 60, 180, 4_000, 300), new(3, 10, 60, 4_000, 300),
        new(3, 20, 120, 4_000, 300), new(4, 10, 60, 4_000, 300), new(5, 10, 60, 4_000, 300),
        new(6, 10, 60, 4_000, 300),
    ];

    /// <summary>Returns 0 if the prediction holds for every setting, 1 if not, and 2 for invalid arguments.</summary>
    public static int Run(string[] args, TextWriter output, TextWriter errors)
    {
        if (RunOptions.Parse(args, out _) is not { } options)
        {
            errors.WriteLine(Help.GetText("durability"));
            return 2;
        }
        output.WriteLine("slices lost, of 4,000 among 300 nodes; ratio: counted / predicted");
        output.WriteLine("  N  life  days     predicted         counted     ratio   with the days measured   ratio");
        var hasFailed = false;
        foreach (var setting in _settings)
        {
            var result = DurabilityTrial.Run(setting, options.FirstSeed, options.LastSeed, options.Jobs);
            output.WriteLine(FormatResult(setting, result));
            output.WriteLine(FormatRepairDays(setting, result));
            output.Flush();
            hasFailed |= !result.MatchesPrediction || result.Counted > MaxErrorFactor * result.PredictedFromTable
                || result.GetWorstRepairFactor(setting.Copies) > MaxRepairFactor;
        }
        return hasFailed ? 1 : 0;
    }

    private static string FormatResult(DurabilitySettings setting, DurabilityResult result) => string.Create(
        CultureInfo.InvariantCulture,
        $"{setting.Copies,3}{setting.LifeDays,6}{setting.Days,6}{result.PredictedFromTable,14:0.0}" +
        $"{result.Counted,10:0.0} ± " +
        $"{result.PlusMinus,-5:0.0}{result.Counted / result.PredictedFromTable,7:0.00}" +
        $"{result.PredictedFromMeasured,25:0.0}" +
        $"{result.Counted / result.PredictedFromMeasured,8:0.00}");

    private static string FormatRepairDays(DurabilitySettings setting, DurabilityResult result) =>
        "     days to one more, table and measured: " + string.Join("; ", Enumerable.Range(1, setting.Copies)
            .Select(k => string.Create(CultureInfo.InvariantCulture,
                $"at {k} {ReplicaRepairTimes.GetMeanDays(setting.Copies, k):0.##} " +
                $"{result.ReplicaDurations.GetMeanRepairDays(k):0.00}")));
}
