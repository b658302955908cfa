using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Persists this node's first-hand knowledge of others across restarts: first contact times, reached peers, bans and
/// negative scores. Thread-safe.
/// </summary>
internal sealed class PeerReputationStore(Database database)
{
    private const int MaxReached = 256;
    private const long BanRetentionMs = 86_400_000, DecayIntervalMs = 60_000, MaxDecaySteps = 256;

    // 2025-01-01, before any network existed: an earlier time comes from a clock that has not been set.
    private const long EarliestMs = 1_735_689_600_000;

    /// <summary>
    /// Records that gossip records written by these nodes have arrived. For a node not seen before, the time is also
    /// saved as its first contact.
    /// </summary>
    public void RecordContact(IEnumerable<NodeId> nodes, long unixMs) => WriteEach(
        "INSERT INTO acquaintance (node, first_ms, last_ms) VALUES ($node, $ms, $ms) " +
        "ON CONFLICT DO UPDATE SET first_ms = min(first_ms, $ms), last_ms = $ms",
        unixMs < EarliestMs ? [] : nodes, node => [("$node", node.Hash.ToArray()), ("$ms", unixMs)]);

    /// <summary>Returns when a node's records last arrived, in Unix milliseconds; null if never or long ago.</summary>
    public long? GetLastContactMs(NodeId node) => database.Read(session =>
        session.Scalar("SELECT last_ms FROM acquaintance WHERE node = $node", ("$node", node.Hash.ToArray())));

    /// <summary>Records that these nodes were dialled successfully.</summary>
    public void RecordReached(IEnumerable<RememberedPeer> peers, long unixMs) => WriteEach(
        "INSERT OR REPLACE INTO reached_peer (node, endpoint, reached_ms) VALUES ($node, $endpoint, $ms)",
        peers, peer => [
            ("$node", peer.Node.Hash.ToArray()), ("$endpoint", peer.EndPoint.ToString()), ("$ms", unixMs)]);

    public void SaveBan(PeerBan ban, Instant now) => database.Write(
        "INSERT OR REPLACE INTO ban (node, address, until_ms, times, reason) " +
        "VALUES ($node, $address, $until, $times, $reason)",
        ("$node", ban.Peer.Hash.ToArray()), ("$address", ban.Remote.GetAddressBytes()),
        ("$until", ban.UntilMs - now.MonotonicMs + now.UnixMs), ("$times", ban.Times), ("$reason", ban.Reason));

    /// <summary>Replaces the stored peer reputation scores with a snapshot taken at the given time.</summary>
    public void SaveScores(IReadOnlyCollection<(NodeId Peer, int Points)> scores, long unixMs)
    {
        var none = database.Read(session => session.Scalar("SELECT count(*) FROM peer_score")) == 0;
        if (none && scores.Count == 0) return;
        database.Write(session =>
        {
            session.Execute("DELETE FROM peer_score");
            session.ExecuteEach(
                "INSERT INTO peer_score (node, points, at_ms) VALUES ($node, $points, $ms)", scores,
                score => [("$node", score.Peer.Hash.ToArray()), ("$points", score.Points), ("$ms", unixMs)]);
        });
    }

    /// <summary>
    /// Deletes expired rows, then combines the saved addresses, bans and scores with <paramref name="anchors"/> (the
    /// previous run's neighbours) into the state that the protocol state machine starts from.
    /// </summary>
    public SavedPeerState Load(IEnumerable<RememberedPeer> anchors, Instant now)
    {
        PeerChurnStatisticsStore.Prune(database, now.UnixMs);
        // No ban lasts a day, so a later end comes from a wrong clock.
        database.Write(
            "DELETE FROM ban WHERE abs(until_ms - $now) > $day", ("$now", now.UnixMs), ("$day", BanRetentionMs));
        database.Write(
            "DELETE FROM reached_peer WHERE node NOT IN " +
            "(SELECT node FROM reached_peer ORDER BY reached_ms DESC, node LIMIT $most)", ("$most", MaxReached));
        return database.Read(session => new SavedPeerState
        {
            Known = [.. session.Query(
                "SELECT node, first_ms FROM acquaintance ORDER BY first_ms, node",
                row => (row.ReadNodeId(0), row.GetInt64(1)))],
            Anchors = [.. anchors],
            Reached = [.. session.Query(
                "SELECT node, endpoint FROM reached_peer ORDER BY reached_ms DESC, node",
                row => new RememberedPeer(row.ReadNodeId(0), row.ReadEndPoint(1)))],
            Bans = [.. session.Query(
                "SELECT node, address, until_ms, times, reason FROM ban ORDER BY until_ms, node",
                row => new PeerBan(row.ReadNodeId(0), new IPAddress(row.ReadBytes(1)),
                    row.GetInt64(2) - now.UnixMs + now.MonotonicMs, row.GetInt32(3), row.GetString(4)))],
            Scores = [.. session.Query(
                "SELECT node, points, at_ms FROM peer_score ORDER BY node",
                row => (row.ReadNodeId(0), Decay(row.GetInt32(1), now.UnixMs - row.GetInt64(2))))
                .Where(score => score.Item2 < 0)],
        });
    }

    /// <summary>Decays a peer's reputation score for the time this node was stopped, at the usual rate.</summary>
    private static int Decay(int points, long afterMs)
    {
        for (var steps = Math.Min(afterMs / DecayIntervalMs, MaxDecaySteps); steps > 0; steps--)
            points = points * 15 / 16;
        return points;
    }

    private void WriteEach<T>(string sql, IEnumerable<T> items, Func<T, (string Name, object? Value)[]> getParameters)
    {
        var all = items.ToList();
        if (all.Count == 0) return;
        database.Write(session => session.ExecuteEach(sql, all, getParameters));
    }
}
