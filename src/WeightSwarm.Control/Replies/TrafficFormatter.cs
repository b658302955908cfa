using WeightSwarm.V1;

namespace WeightSwarm.Control.Replies;

/// <summary>Formats monthly and relayed traffic for the CLI and the dashboard.</summary>
public static class TrafficFormatter
{
    /// <summary>Formats this month's total: "12 GB transferred, cap 1 TB".</summary>
    public static string FormatMonth(MonthlyTrafficInfo month) =>
        $"{ByteSize.FormatCompact(month.Bytes)} transferred, "
        + (month.CapBytes == 0 ? "no cap" : $"cap {ByteSize.FormatCompact(month.CapBytes)}");

    /// <summary>
    /// Describes the traffic that this node relays for other nodes; null if there was none this month, unless
    /// the relay is on and <paramref name="includesIdle"/> is set.
    /// </summary>
    public static string? FormatRelay(RelayInfo? relay, bool includesIdle)
    {
        if (relay is null) return null;
        if (relay is { Circuits: 0, MonthBytes: 0 } && !(relay.Offered && includesIdle)) return null;
        var month = $"{ByteSize.FormatCompact(relay.MonthBytes)} relayed this month";
        if (relay is { Offered: false, Circuits: 0 }) return $"off; {month}";
        var activity = relay.Circuits == 0 ? "on, idle"
            : $"{Plural.Format(relay.Circuits, "connection")}, {ByteSize.FormatCompact(relay.Rate)}/s";
        var limit = relay.RateLimit == 0 ? "no limit" : $"limit {ByteSize.FormatCompact(relay.RateLimit)}/s";
        return $"{activity}, {limit}; {month}";
    }
}
