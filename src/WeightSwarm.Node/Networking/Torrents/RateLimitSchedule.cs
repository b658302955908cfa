using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Rate limits in bytes per second; 0 is unlimited.</summary>
public readonly record struct RateLimits(int Up, int Down);

/// <summary>The rate limits in force at one moment, and when they next change.</summary>
/// <param name="Limits">The rates in force.</param>
/// <param name="When">The time windows of the first matching rule; empty for the default rule or no rule.</param>
/// <param name="NextChange">When the rates next change; null if not within eight days.</param>
public sealed record EffectiveRateLimits(RateLimits Limits, string When, DateTimeOffset? NextChange);

/// <summary>
/// The owner's weekly schedule of rate limits. Rules with time windows are evaluated in order, then the default; for
/// each direction the first matching rule that sets a rate wins. Immutable and pure: the time and zone are arguments.
/// </summary>
public sealed class RateLimitSchedule(IEnumerable<RateLimitRule> rules)
{
    // One week, plus a day to cover daylight saving changes.
    private static readonly TimeSpan _horizon = TimeSpan.FromDays(8);

    /// <summary>The rules in evaluation order; the default is last.</summary>
    public ImmutableArray<RateLimitRule> Rules { get; } = [.. rules.OrderBy(r => r.Windows.IsEmpty)];

    /// <summary>
    /// Returns a copy of the schedule with a rule added before the default rule, or in place of an existing rule with
    /// the same time windows.
    /// </summary>
    public RateLimitSchedule With(RateLimitRule rule)
    {
        var at = Rules.TakeWhile(r => r.When != rule.When).Count();
        if (at == Rules.Length) return new RateLimitSchedule(Rules.Add(rule));
        // A rate that the new rule omits keeps its value.
        var merged = rule with { Up = rule.Up ?? Rules[at].Up, Down = rule.Down ?? Rules[at].Down };
        return new RateLimitSchedule(Rules.SetItem(at, merged));
    }

    /// <summary>Returns a copy of the schedule whose default rule does not set the selected rates.</summary>
    internal RateLimitSchedule WithoutDefault(bool up, bool down) => new(Rules
        .Select(r => r.Windows.IsEmpty ? r with { Up = up ? null : r.Up, Down = down ? null : r.Down } : r)
        .Where(r => r.Up is not null || r.Down is not null));

    /// <summary>Returns the rates in force at a moment in a time zone, and when they next change.</summary>
    internal EffectiveRateLimits Evaluate(DateTimeOffset now, TimeZoneInfo zone)
    {
        var (limits, when) = GetLimitsAt(now, zone);
        if (Rules.All(r => r.Windows.IsEmpty)) return new EffectiveRateLimits(limits, when, null);
        // Step by minutes, so that days of 23 or 25 hours need no special case.
        var minute = new DateTimeOffset(now.UtcTicks - now.UtcTicks % TimeSpan.TicksPerMinute, TimeSpan.Zero);
        for (var next = minute.AddMinutes(1); next - now <= _horizon; next = next.AddMinutes(1))
            if (GetLimitsAt(next, zone).Limits != limits)
                return new EffectiveRateLimits(limits, when, next);
        return new EffectiveRateLimits(limits, when, null);
    }

    private (RateLimits Limits, string When) GetLimitsAt(DateTimeOffset now, TimeZoneInfo zone)
    {
        var local = TimeZoneInfo.ConvertTime(now, zone).DateTime;
        int? up = null, down = null;
        RateLimitRule? first = null;
        foreach (var rule in Rules)
        {
            if (!rule.AppliesAt(local)) continue;
            first ??= rule;
            up ??= rule.Up;
            down ??= rule.Down;
        }
        return (new RateLimits(up ?? 0, down ?? 0), first?.When ?? "");
    }
}
