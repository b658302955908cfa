using System.Globalization;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>
/// Compares a scenario's figures from real daemons with those from the simulator. Each real figure must be within the
/// range that the simulated runs span, widened by its tolerance.
/// </summary>
/// <param name="simulated">Simulated figures, one set per seed.</param>
/// <param name="real">Figures from real daemons.</param>
/// <param name="tolerances">Tolerance for each figure; zero for figures that are not listed.</param>
internal sealed class FigureComparison(
    IReadOnlyList<SortedDictionary<string, long>> simulated, SortedDictionary<string, long> real,
    IReadOnlyDictionary<string, FigureTolerance> tolerances)
{
    /// <summary>Formats one line per figure, with the simulated minimum, median and maximum.</summary>
    public IEnumerable<string> FormatLines() => real.Select(figure =>
    {
        var (min, median, max) = GetSimulatedRange(figure.Key);
        return string.Create(CultureInfo.InvariantCulture,
            $"{figure.Key,-40} simulated {min,6} {median,6} {max,6}, real {figure.Value,6}");
    });

    /// <summary>Describes each figure that is out of tolerance.</summary>
    public IEnumerable<string> FindDeviations() => real.Where(IsTooFar).Select(figure => string.Create(
        CultureInfo.InvariantCulture,
        $"{figure.Key}: {figure.Value}, simulated {GetSimulatedRange(figure.Key)}, tolerance " +
        $"{tolerances.GetValueOrDefault(figure.Key)}"));

    private bool IsTooFar(KeyValuePair<string, long> figure)
    {
        var ((min, _, max), tolerance) = (GetSimulatedRange(figure.Key), tolerances.GetValueOrDefault(figure.Key));
        return figure.Value < min - tolerance.Below || figure.Value > max + tolerance.Above;
    }

    private (long Min, long Median, long Max) GetSimulatedRange(string name)
    {
        var all = simulated.Select(t => t[name]).Order().ToList();
        return (all[0], all[all.Count / 2], all[^1]);
    }
}

/// <summary>How far a real figure may be below the simulated minimum and above the simulated maximum.</summary>
internal readonly record struct FigureTolerance(long Below, long Above)
{
    /// <summary>The figure is printed but not compared.</summary>
    public static FigureTolerance Any { get; } = new(int.MaxValue, int.MaxValue);
}
