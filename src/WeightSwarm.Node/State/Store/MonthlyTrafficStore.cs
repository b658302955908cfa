namespace WeightSwarm.Node.State.Store;

/// <summary>The traffic of one calendar month.</summary>
/// <param name="Month">12 times the year plus the zero-based month, in local time.</param>
/// <param name="Bytes">Bytes uploaded and downloaded.</param>
/// <param name="RelayedBytes">Bytes forwarded for other nodes, each counted once.</param>
internal sealed record MonthTraffic(int Month, long Bytes, long RelayedBytes)
{
    public MonthTraffic Add(long bytes, long relayedBytes) => new(Month, Bytes + bytes, RelayedBytes + relayedBytes);
}

/// <summary>The monthly traffic total, with the data needed to undo a month rollover caused by a wrong clock.</summary>
/// <param name="Current">The month that the clock shows.</param>
/// <param name="Previous">The total to restore if the clock returns to the previous month; null if none. New traffic is
/// added to both totals.</param>
/// <param name="ChangedMs">When the month last changed, in Unix milliseconds.</param>
internal sealed record MonthlyTrafficState(MonthTraffic Current, MonthTraffic? Previous, long ChangedMs);

/// <summary>Stores the monthly traffic total and the cap that was set by command. Thread-safe.</summary>
internal sealed class MonthlyTrafficStore(Database database)
{
    internal const string CapKey = "traffic_cap";

    private const string Current = "traffic", Previous = "traffic_previous", ChangedKey = "traffic_changed_ms";

    public MonthlyTrafficState? Get() => database.Read(session => ReadMonth(session, Current) is { } current
        ? new MonthlyTrafficState(current, ReadMonth(session, Previous), session.GetMeta(ChangedKey) ?? 0) : null);

    public void Save(MonthlyTrafficState state) => database.Write(session =>
    {
        WriteMonth(session, Current, state.Current);
        WriteMonth(session, Previous, state.Previous);
        return session.SetMeta(ChangedKey, state.ChangedMs);
    });

    /// <summary>Returns the monthly traffic cap in bytes: 0 for unlimited, or null if no command has set one.</summary>
    public long? GetCap() => database.GetMeta(CapKey);

    /// <summary>Durably replaces the monthly traffic cap; null removes it.</summary>
    public void SaveCap(long? bytes) => database.SetMeta(CapKey, bytes);

    private static MonthTraffic? ReadMonth(SqlSession session, string prefix) =>
        session.GetMeta($"{prefix}_month") is { } month ? new MonthTraffic(
            (int)month, session.GetMeta($"{prefix}_bytes") ?? 0, session.GetMeta($"{prefix}_relayed") ?? 0) : null;

    private static void WriteMonth(SqlSession session, string prefix, MonthTraffic? traffic)
    {
        session.SetMeta($"{prefix}_month", (long?)traffic?.Month);
        session.SetMeta($"{prefix}_bytes", traffic?.Bytes);
        session.SetMeta($"{prefix}_relayed", traffic?.RelayedBytes);
    }
}
