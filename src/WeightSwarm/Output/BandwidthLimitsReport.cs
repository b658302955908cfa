using WeightSwarm.Control.Replies;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints bandwidth limits for <c>limits</c> and <c>status</c>.</summary>
internal static class BandwidthLimitsReport
{
    /// <summary>Formats the current limits, such as "2 MB/s up, unlimited down", and when they change.</summary>
    public static string Format(LimitsInForce limits, TimeProvider clock)
    {
        if (limits.Up == 0 && limits.Down == 0 && limits.NextChangeMs == 0) return "none";
        var why = limits.When.Length == 0 ? "" : $" ({limits.When})";
        var until = limits.NextChangeMs == 0 ? "" : $"; until {FriendlyTime.Format(limits.NextChangeMs, clock)}";
        var rates = limits.Up == 0 && limits.Down == 0
            ? "none" : $"{FormatRate(limits.Up)} up, {FormatRate(limits.Down)} down";
        return rates + why + until;
    }

    public static void Write(TextOutput text, LimitsReply reply)
    {
        if (reply.Rules.Count > 0)
        {
            var table = new Table("WHEN", ">UP", ">DOWN", "?FROM");
            foreach (var rule in reply.Rules)
            {
                table.Add(
                    rule.When.Count == 0 ? "otherwise" : string.Join("; ", rule.When),
                    rule.HasUp ? FormatRate(rule.Up) : "-", rule.HasDown ? FormatRate(rule.Down) : "-",
                    DisplayFormatter.FormatSource(rule.IsConfigured));
            }
            text.Table(table);
            text.Line();
        }
        text.Line($"In force: {Format(reply.InForce ?? new LimitsInForce(), text.Clock)}");
        if (reply.InForce?.Monthly is { } month)
        {
            text.Line($"This month: {TrafficFormatter.FormatMonth(month)}");
            if (month.CapBytes > 0 && month.Bytes >= month.CapBytes)
                text.Line("The cap is reached, so transfers are paused until next month. To continue now, raise " +
                    "it with `weightswarm limits set --monthly SIZE`.");
        }
        if (reply.Rules.Any(rule => rule.When.Count > 0))
            text.Line($"Times are in this machine's time zone ({reply.InForce?.TimeZone}).");
    }

    private static string FormatRate(ulong rate) => rate == 0 ? "unlimited" : $"{ByteSize.FormatCompact(rate)}/s";
}
