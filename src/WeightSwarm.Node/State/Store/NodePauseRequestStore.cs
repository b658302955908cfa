namespace WeightSwarm.Node.State.Store;

/// <summary>The owner's request to pause the node.</summary>
/// <param name="UntilMs">The end of the pause, Unix milliseconds; null until the owner resumes.</param>
/// <param name="DurationMs">The requested duration; null if unlimited or unknown.</param>
internal sealed record NodePauseRequest(long? UntilMs, long? DurationMs = null);

/// <summary>Stores whether the owner has paused the node. Thread-safe.</summary>
internal sealed class NodePauseRequestStore(Database database)
{
    internal const string Key = "paused_until_ms", DurationKey = "paused_for_ms";

    /// <summary>Returns the owner's pause request, even if it has expired; null if there is none.</summary>
    public NodePauseRequest? Get() => database.Read(session => session.GetMeta(Key) is not { } until ? null
        : new NodePauseRequest(until == long.MaxValue ? null : until, session.GetMeta(DurationKey)));

    /// <summary>Durably replaces the owner's pause request; null ends the pause.</summary>
    public void Save(NodePauseRequest? request) => database.Write(session =>
    {
        session.SetMeta(Key, request is null ? null : request.UntilMs ?? long.MaxValue);
        return session.SetMeta(DurationKey, request?.DurationMs);
    });
}
