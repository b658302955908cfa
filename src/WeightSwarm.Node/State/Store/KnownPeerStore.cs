using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.State.Store;

/// <summary>A peer's last known gossip address and the time of its last session, in Unix milliseconds.</summary>
internal sealed record KnownPeer(NodeId Node, IPEndPoint EndPoint, long LastSuccessMs);

/// <summary>
/// Stores the peers to dial at startup: first the previous run's neighbours (anchors), then all other nodes reached.
/// Thread-safe.
/// </summary>
internal sealed class KnownPeerStore(Database database)
{
    private const int MaxPeers = 1024;

    /// <summary>Stores peers in one transaction. The last write wins, since the clock may have been wrong.</summary>
    public void Upsert(IEnumerable<KnownPeer> peers) => database.Write(session => session.ExecuteEach(
        "INSERT INTO peer (node, endpoint, last_success_ms) VALUES ($node, $endpoint, $ms) " +
        "ON CONFLICT DO UPDATE SET endpoint = excluded.endpoint, last_success_ms = excluded.last_success_ms",
        peers,
        peer => [
            ("$node", peer.Node.Hash.ToArray()), ("$endpoint", peer.EndPoint.ToString()),
            ("$ms", peer.LastSuccessMs)]));

    /// <summary>Updates the last contact time of peers with unchanged addresses. Ignores unknown peers.</summary>
    public void MarkSeen(IEnumerable<NodeId> nodes, long unixMs) => database.Write(session => session.ExecuteEach(
        "UPDATE peer SET last_success_ms = $ms WHERE node = $node", nodes,
        node => [("$node", node.Hash.ToArray()), ("$ms", unixMs)]));

    /// <summary>Whether the address of any other node is stored.</summary>
    public bool HasOthers(NodeId self) => database.Read(session =>
        session.Scalar("SELECT 1 FROM peer WHERE node <> $self LIMIT 1", ("$self", self.Hash.ToArray()))) is not null;

    /// <summary>
    /// Returns at most <paramref name="limit"/> peers, most recent first. Prunes the table by count and never by age,
    /// because after years offline old addresses are the way to rejoin.
    /// </summary>
    public IReadOnlyList<KnownPeer> Load(int limit) => database.Write(session =>
    {
        const string latest = "FROM peer ORDER BY last_success_ms DESC, node LIMIT $limit";
        session.Execute($"DELETE FROM peer WHERE node NOT IN (SELECT node {latest})", ("$limit", MaxPeers));
        return session.Query(
            $"SELECT node, endpoint, last_success_ms {latest}",
            row => new KnownPeer(row.ReadNodeId(0), row.ReadEndPoint(1), row.GetInt64(2)), ("$limit", limit));
    });

    /// <summary>Replaces the anchors (current neighbours, dialled first after a restart), ordered best first.</summary>
    public void SaveAnchors(IEnumerable<RememberedPeer> anchors) => database.Write(session =>
    {
        session.Execute("DELETE FROM anchor");
        session.ExecuteEach(
            "INSERT INTO anchor (node, endpoint) VALUES ($node, $endpoint)", anchors,
            anchor => [("$node", anchor.Node.Hash.ToArray()), ("$endpoint", anchor.EndPoint.ToString())]);
    });

    /// <summary>Loads the anchors (the previous run's neighbours, dialled first at startup), best first.</summary>
    public IReadOnlyList<RememberedPeer> LoadAnchors() => database.Read(session => session.Query(
        "SELECT node, endpoint FROM anchor ORDER BY rank",
        row => new RememberedPeer(row.ReadNodeId(0), row.ReadEndPoint(1))));
}
