using System.Globalization;

namespace WeightSwarm.IntegrationTests.Twins;

/// <summary>
/// Compares a scenario's figures from real daemons with those from the simulator. Each real figure must be within the
/// range that the simulated runs span, widened by its tolerance.
/// </summary>
/// <param name="twins">Simulated figures, one set per seed.</param>
/// <param name="real">Figures from real daemons.</param>
/// <param name="rooms">Tolerance for each figure; zero for figures that are not listed.</param>
internal sealed class TwinFigures(
    IReadOnlyList<SortedDictionary<string, long>> twins, SortedDictionary<string, long> real,
    IReadOnlyDictionary<string, TwinRoom> rooms)
{
    /// <summary>Formats one line per figure, with the simulated minimum, median and maximum.</summary>
    public IEnumerable<string> Lines() => real.Select(figure =>
    {
        var (least, median, most) = Of(figure.Key);
        return string.Create(CultureInfo.InvariantCulture,
            $"{figure.Key,-40} simulated {least,6} {median,6} {most,6}, real {figure.Value,6}");
    });

    /// <summary>Describes each figure that is out of tolerance.</summary>
    public IEnumerable<string> Faults() => real.Where(IsTooFar).Select(figure => string.Create(
        CultureInfo.InvariantCulture,
        $"{figure.Key}: {figure.Value}, simulated {Of(figure.Key)}, tolerance {rooms.GetValueOrDefault(figure.Key)}"));

    private bool IsTooFar(KeyValuePair<string, long> figure)
    {
        var ((least, _, most), room) = (Of(figure.Key), rooms.GetValueOrDefault(figure.Key));
        return figure.Value < least - room.Below || figure.Value > most + room.Above;
    }

    private (long Least, long Median, long Most) Of(string name)
    {
        var all = twins.Select(t => t[name]).Order().ToList();
        return (all[0], all[all.Count / 2], all[^1]);
    }
}

/// <summary>How far a real figure may be below the simulated minimum and above the simulated maximum.</summary>
internal readonly record struct TwinRoom(long Below, long Above)
{
    /// <summary>The figure is printed but not compared.</summary>
    public static TwinRoom Any { get; } = new(int.MaxValue, int.MaxValue);
}
