using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// The uptime pattern of one machine. It depends only on the seed and the machine, so every policy of a run sees the
/// same churn. A home computer runs 8 to 15 hours a day, give or take an hour, and is off for a holiday of 4 to 14 days
/// twice a year. An always-on machine has one outage a month, nine in ten of them under four hours. Lifetimes are
/// exponentially distributed.
/// </summary>
internal sealed class UptimePattern
{
    private const int HolidaysPerYear = 2;
    private readonly SplitMix64 _random;
    private readonly long _hoursMs, _firstMs, _diesMs;
    private long _day;

    public UptimePattern(ulong seed, ChurnSettings setting, long bornMs)
    {
        _random = new SplitMix64(seed);
        IsAlwaysOn = _random.NextBelow(100) < setting.AlwaysOnPercent;
        _hoursMs = ChurnSettings.Hour * 8 + _random.NextBelow(7 * ChurnSettings.Hour);
        _firstMs = _random.NextBelow(ChurnSettings.Day);
        _day = bornMs / ChurnSettings.Day - 1;
        _diesMs = bornMs + NextExponential(IsAlwaysOn ? setting.AlwaysOnLifeMs : setting.HomeLifeMs);
    }

    public bool IsAlwaysOn { get; }

    /// <summary>When the machine leaves permanently, whether or not it is running then.</summary>
    public long DiesMs => _diesMs;

    /// <summary>Returns the start and end of the next period of uptime from the given time.</summary>
    public (long OnMs, long OffMs) NextUptime(long fromMs)
    {
        if (IsAlwaysOn)
        {
            var on = fromMs == 0 ? 0 : fromMs + NextOutageMs();
            return (on, on + NextExponential(30 * ChurnSettings.Day));
        }
        while (true)
        {
            _day++;
            if (_random.NextBelow(365) < HolidaysPerYear) _day += 4 + _random.NextBelow(11);
            var on = _day * ChurnSettings.Day + _firstMs + NextJitterMs();
            var off = on + _hoursMs + NextJitterMs();
            if (off > fromMs) return (Math.Max(on, fromMs), off);
        }
    }

    private long NextOutageMs() => _random.NextBelow(10) < 9
        ? 5 * ChurnSettings.Minute + _random.NextBelow(4 * ChurnSettings.Hour)
        : 4 * ChurnSettings.Hour + _random.NextBelow(44 * ChurnSettings.Hour);

    /// <summary>Up to half an hour early or late.</summary>
    private long NextJitterMs() => _random.NextBelow(ChurnSettings.Hour) - ChurnSettings.Hour / 2;

    // The binary logarithm times ln 2 = 0.693147.
    private long NextExponential(long meanMs) =>
        (long)((Int128)FixedPointNegativeLog2.Compute(
            _random.Next()) * meanMs * 693_147 / 1_000_000 >> FixedPointNegativeLog2.FractionBits);
}
