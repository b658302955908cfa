namespace WeightSwarm.Node.State.Store;

/// <summary>That the owner wants the node to rest.</summary>
/// <param name="UntilMs">Unix milliseconds; null: until the owner says otherwise.</param>
/// <param name="DurationMs">The requested duration; null if unlimited or unknown.</param>
internal sealed record PauseOrder(long? UntilMs, long? DurationMs = null);

/// <summary>Keeps whether the owner has paused the node. May be called from any thread.</summary>
internal sealed class PauseStore
{
    private const string Key = "paused_until_ms", DurationKey = "paused_for_ms";

    private readonly Database _database;

    internal PauseStore(Database database) => _database = database;

    /// <summary>The order, also one whose time is over; null for none.</summary>
    public PauseOrder? Get() => _database.Read(session => session.GetMeta(Key) is not { } until ? null
        : new PauseOrder(until == long.MaxValue ? null : until, session.GetMeta(DurationKey)));

    /// <summary>Replaces the order; null ends it. Durable.</summary>
    public void Save(PauseOrder? order) => _database.Write(session =>
    {
        session.SetMeta(Key, order is null ? null : order.UntilMs ?? long.MaxValue);
        return session.SetMeta(DurationKey, order?.DurationMs);
    });
}
