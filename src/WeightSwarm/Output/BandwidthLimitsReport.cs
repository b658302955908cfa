using WeightSwarm.Node.Api.Control;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints bandwidth limits for <c>limits</c> and <c>status</c>.</summary>
internal static class BandwidthLimitsReport
{
    public static void Print(CliSession session, LimitsReply reply) => session.Print(
        "limits", json => WriteFields(json, reply),
        text => WriteText(text, reply, session.Terminal.Clock));

    /// <summary>Writes the current limits (0 for unlimited), or nothing if the daemon did not report them.</summary>
    public static void WriteInForce(Utf8JsonWriter json, string name, LimitsInForce? limits)
    {
        if (limits is null) return;
        json.WriteStartObject(name);
        json.WriteNumber("up_bytes_per_second", limits.Up);
        json.WriteNumber("down_bytes_per_second", limits.Down);
        json.WriteOptional("when", limits.When);
        json.WriteTime("next_change", limits.NextChangeMs);
        json.WriteString("time_zone", limits.TimeZone);
        if (limits.Monthly is { } month)
        {
            json.WriteStartObject("monthly");
            json.WriteNumber("bytes", month.Bytes);
            json.WriteNumber("cap_bytes", month.CapBytes);
            json.WriteTime("resets_at", month.ResetsMs);
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }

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

    private static void WriteFields(Utf8JsonWriter json, LimitsReply reply)
    {
        json.WriteObjects("rules", reply.Rules, (item, rule) =>
        {
            item.WriteStrings("when", rule.When);
            // 0 means unlimited; null means that this rule sets no rate and the next one applies.
            item.WriteNullable("up_bytes_per_second", rule.HasUp ? rule.Up : null);
            item.WriteNullable("down_bytes_per_second", rule.HasDown ? rule.Down : null);
            item.WriteString("from", GetSource(rule));
        });
        WriteInForce(json, "in_force", reply.InForce ?? new LimitsInForce());
    }

    private static void WriteText(TextOutput text, LimitsReply reply, TimeProvider clock)
    {
        if (reply.Rules.Count > 0)
        {
            var table = new Table("WHEN", ">UP", ">DOWN", "?FROM");
            foreach (var rule in reply.Rules)
            {
                table.Add(
                    rule.When.Count == 0 ? "otherwise" : string.Join("; ", rule.When),
                    rule.HasUp ? FormatRate(rule.Up) : "-", rule.HasDown
                        ? FormatRate(rule.Down) : "-", GetSource(rule));
            }
            text.Table(table);
            text.Line();
        }
        text.Line($"In force: {Format(reply.InForce ?? new LimitsInForce(), clock)}");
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

    /// <summary>
    /// Returns whether a bandwidth rule comes from the "configuration" or a "command". <c>limits clear</c> removes only
    /// the latter.
    /// </summary>
    private static string GetSource(LimitRuleInfo rule) => rule.IsConfigured ? "configuration" : "command";

    private static string FormatRate(ulong rate) => rate == 0 ? "unlimited" : $"{ByteSize.FormatCompact(rate)}/s";
}
