namespace WeightSwarm.Node.State.Store;

/// <summary>The owner's request to drain the node, that is, to move all its replicas to other nodes.</summary>
/// <param name="SinceMs">The time of the request, Unix milliseconds.</param>
/// <param name="DeadlineMs">The <see cref="JumpResistantClock"/> time at which to stop waiting for other nodes; null
/// for never.</param>
internal sealed record NodeDrainRequest(long SinceMs, long? DeadlineMs);

/// <summary>Stores the <see cref="NodeDrainRequest"/>, if any. Thread-safe.</summary>
internal sealed class NodeDrainRequestStore(Database database)
{
    public NodeDrainRequest? Get() => database.Read(session => session.QueryOne(
        "SELECT since_ms, deadline_ms FROM drain",
        row => new NodeDrainRequest(row.GetInt64(0), row.IsDBNull(1) ? null : row.GetInt64(1))));

    public void Save(NodeDrainRequest? request) => database.Write(session =>
    {
        session.Execute("DELETE FROM drain WHERE true");
        return request is null ? 0 : session.Execute(
            "INSERT INTO drain (id, since_ms, deadline_ms) VALUES (1, $since, $deadline)",
            ("$since", request.SinceMs), ("$deadline", request.DeadlineMs));
    });
}
