using System.Globalization;

namespace WeightSwarm.IntegrationTests.Support;

/// <summary>Totals over several rounds of kills.</summary>
internal sealed class CrashTally
{
    private readonly SortedDictionary<CrashOperation, int> _kills = [];
    private long _unrecorded;
    private long _excess;

    public void Add(CrashRound round)
    {
        foreach (var (operation, kills) in round.Kills)
            _kills[operation] = _kills.GetValueOrDefault(operation) + kills;
        _unrecorded = Math.Max(_unrecorded, round.MaxUnrecorded);
        _excess = Math.Max(_excess, round.MaxExcessBytes);
    }

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{_kills.Values.Sum()} kills ({string.Join(", ", _kills.Select(k => $"{k.Key} {k.Value}"))}); at most " +
        $"{_unrecorded} bytes of unfinished slices at a kill, {_excess} bytes received that were not missing");
}
