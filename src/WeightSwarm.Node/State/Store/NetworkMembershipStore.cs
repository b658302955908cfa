using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Store;

/// <summary>A peer to dial from a network invite. The node id is null if the invite has none.</summary>
public sealed record InviteBootstrapPeer(IPEndPoint EndPoint, NodeId? Node);

/// <summary>
/// A network member's DNS name and gossip port. <c>Node</c> is the member that announced the name, or null if this
/// node's owner entered it.
/// </summary>
internal sealed record PeerHostName(HostAndPort Name, NodeId? Node);

/// <summary>
/// The network that this node belongs to. Immutable. <c>Charter</c> holds the signed network rules exactly as received,
/// and is empty until they arrive. <c>JoinedMs</c> is when the node joined or created the network, in Unix
/// milliseconds.
/// </summary>
public sealed record NetworkMembership(
    NetworkId Network, ReadOnlyMemory<byte> Charter, ImmutableArray<InviteBootstrapPeer> InvitePeers, long JoinedMs);

/// <summary>Stores the node's membership of at most one network. Thread-safe.</summary>
public sealed class NetworkMembershipStore(Database database, TimeProvider time)
{
    private const string RecordColumns = "author, kind, subject, seq, expires_ms, envelope";

    private static readonly string[] _networkTables =
    [
        "membership", "invite_peer", "record", "peer", "anchor", "acquaintance", "reached_peer", "ban", "peer_score",
        "audit_copy", "audit_holder", "audit_evidence", "drain", "offer", "offer_restriction",
    ];

    /// <summary>Whether the membership, or its absence, comes from a backup and has not been changed since.</summary>
    internal bool IsRestored => database.GetMeta(MetaKey.MembershipRestored) is not null;

    /// <summary>
    /// For a node that was restored without a network, the Unix time in milliseconds up to which its owner's choice is
    /// known; otherwise null. Only a network that a disk shows it to have joined later is joined again.
    /// </summary>
    internal long? RestoredAsOfMs => database.GetMeta(MetaKey.MembershipAsOf);

    internal void MarkRestored(long? asOfMs) => database.Write(
        session => session.SetMeta(MetaKey.MembershipRestored, 1) + session.SetMeta(MetaKey.MembershipAsOf, asOfMs));

    /// <summary>Returns the membership, or null if the node has no network.</summary>
    public NetworkMembership? Get() => database.Read(session =>
    {
        var peers = session.Query(
            "SELECT endpoint, node FROM invite_peer ORDER BY endpoint",
            row => new InviteBootstrapPeer(row.ReadEndPoint(0), row.IsDBNull(1) ? null : row.ReadNodeId(1)));
        return session.QueryOne(
            "SELECT network, charter, joined_ms FROM membership",
            row => new NetworkMembership(
                new NetworkId(row.ReadHash(0)), row.ReadBytes(1), [.. peers], row.GetInt64(2)));
    });

    /// <summary>The SQL condition for records of the <see cref="Record.PermanentKinds"/>.</summary>
    internal static string IsPermanent =>
        $"kind IN ({string.Join(", ", Record.PermanentKinds.ToArray().Select(kind => (int)kind))})";

    /// <summary>
    /// Durably joins a network. Joining the same one again adds the peers, and keeps the stored charter (network rules)
    /// unless a new one is given.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node belongs to another network.</exception>
    internal void Join(NetworkId network, ReadOnlyMemory<byte> charter, IEnumerable<InviteBootstrapPeer> peers) =>
        database.Write(session =>
        {
            var known = session.QueryOne("SELECT network FROM membership", row => row.ReadBytes(0));
            if (known is not null && !known.AsSpan().SequenceEqual(network.Hash.ToArray()))
                throw new InvalidOperationException("this node belongs to another network");
            Insert(session, network, charter, peers);
        });

    /// <summary>
    /// Leaves the current network, if any, and joins the new one, in one durable transaction. The old network's rules
    /// and catalogue entries are archived and restored on rejoining, because this node might have the only copy.
    /// </summary>
    internal void Replace(NetworkMembershipChange change) => database.Write(session =>
    {
        session.Execute(
            $"INSERT OR REPLACE INTO former_record (network, {RecordColumns}) " +
            $"SELECT network, {RecordColumns} FROM membership, record WHERE {IsPermanent}");
        // Without a WHERE clause SQLite does not call the hook that refreshes the database's backup.
        foreach (var table in _networkTables) session.Execute($"DELETE FROM {table} WHERE true");
        session.Execute(
            "UPDATE departure SET nodes = 0, departed = 0, watched_ms = 0, first_ms = $none", ("$none", long.MaxValue));
        OfferStore.Restrict(session, change.Restrictions);
        if (change.KeptByOthers is { } kept) session.SetMeta(MetaKey.KeptByOthers, string.Join(' ', kept));
        session.SetMeta(MetaKey.MembershipRestored, null);
        session.SetMeta(MetaKey.MembershipAsOf, null);
        if (change.Network is { } network) Enter(session, network, change);
    });

    /// <summary>
    /// Lists the models whose holders may still be in a network that this node has left. Empty once it has been in the
    /// current one for 30 days.
    /// </summary>
    public IReadOnlySet<Hash256> ListRecentlyMoved() => database.Read(session => session.Query(
        "SELECT subject FROM membership, former_record WHERE joined_ms > $since AND kind = $entry",
        row => row.ReadHash(0), ("$entry", (int)RecordKind.Entry),
        ("$since", time.GetUtcNow().ToUnixTimeMilliseconds() - TimingProfile.Real.LostMs))).ToHashSet();

    /// <summary>Lists the local models that were in the catalogue of a network that this node has left.</summary>
    public IReadOnlySet<Hash256> ListFormerModels() => database.Read(session => session.Query(
        "SELECT subject FROM former_record WHERE kind = $entry AND subject IN (SELECT model FROM local_entry)",
        row => row.ReadHash(0), ("$entry", (int)RecordKind.Entry))).ToHashSet();

    /// <summary>Lists the ids, in hex, of the models that other nodes kept when this one last left a network.</summary>
    public IReadOnlySet<string> ListKeptByOthers() =>
        (database.Read(session => session.GetMetaText(MetaKey.KeptByOthers)) ?? "").Split(' ').ToHashSet();

    /// <summary>Lists the entries that the networks which this node has left had for its local models.</summary>
    internal IEnumerable<CatalogueEntry> ListFormerEntries() => database.Read(session => session.Query(
        "SELECT network, envelope FROM former_record " +
        "WHERE kind = $entry AND subject IN (SELECT model FROM local_entry)",
        row => RecordEnvelopeCodec.Read(row.ReadBytes(1), new NetworkId(row.ReadHash(0))),
        ("$entry", (int)RecordKind.Entry)))
        .OfType<Record>().Select(record => RecordBodyCodec.ParseEntry(record.Body)).OfType<CatalogueEntry>();

    /// <summary>Replaces the stored signed charter (network rules) with a newer one.</summary>
    /// <exception cref="InvalidOperationException">The node belongs to no network.</exception>
    internal void SaveCharter(ReadOnlyMemory<byte> envelope)
    {
        if (database.Write("UPDATE membership SET charter = $charter", ("$charter", envelope.ToArray())) == 0)
            throw new InvalidOperationException("cannot save network rules: this node is not in a network");
    }

    /// <summary>Returns the stored host names of a network's members, newest first.</summary>
    internal IReadOnlyList<PeerHostName> GetHostNames(NetworkId network) =>
        database.Read(session => ReadHostNames(session, network));

    /// <summary>Changes a network's host names in one durable transaction. They remain stored after leaving.</summary>
    internal void UpdateHostNames(
        NetworkId network, Func<IReadOnlyList<PeerHostName>, IEnumerable<PeerHostName>> update) =>
        database.Write(session => session.SetMeta(
            MetaKey.HostNames.For(network),
            string.Join('\n', update(ReadHostNames(session, network)).Select(n => $"{n.Name} {n.Node?.Hash}"))));

    /// <summary>
    /// Whether the daemon has ever acted on an invite to this network from WEIGHTSWARM_INVITE or
    /// WEIGHTSWARM_INVITE_FILE. It remains true after the node leaves.
    /// </summary>
    internal bool IsConfigured(NetworkId network) =>
        database.GetMeta(MetaKey.ConfiguredInvite.For(network)) is not null;

    /// <summary>Durably records that an invite from the environment was applied, even to an existing member.</summary>
    internal void SetConfigured(NetworkId network) => database.SetMeta(MetaKey.ConfiguredInvite.For(network), 1);

    private static List<PeerHostName> ReadHostNames(SqlSession session, NetworkId network)
    {
        List<PeerHostName> names = [];
        foreach (var line in (session.GetMetaText(MetaKey.HostNames.For(network)) ?? "").Split('\n'))
            if (line.Split(' ') is [var text, var node] && HostAndPort.Parse(text) is { } name)
                names.Add(new PeerHostName(name, Hash256.TryParseHex(node, out var hash) ? new NodeId(hash) : null));
        return names;
    }

    private void Enter(SqlSession session, NetworkId network, NetworkMembershipChange change)
    {
        (string, object?) id = ("$network", network.Hash.ToArray());
        session.Execute(
            $"INSERT INTO record ({RecordColumns}) SELECT {RecordColumns} FROM former_record WHERE network = $network",
            id);
        session.Execute("DELETE FROM former_record WHERE network = $network", id);
        GossipRecordStore.Upsert(session, change.Records.Select(r => new StoredRecord(
            new StoredRecordKey(r.Author, (uint)r.Kind, r.Subject.ToArray()), r.Seq, r.IssuedMs + r.TtlMs, r.Bytes)));
        var charter = session.QueryOne(
            "SELECT envelope FROM record WHERE kind = $kind", row => row.ReadBytes(0),
            ("$kind", (int)RecordKind.Charter));
        Insert(session, network, charter, change.Peers);
        OfferStore.Save(session, change.Offers);
    }

    private void Insert(
        SqlSession session, NetworkId network, ReadOnlyMemory<byte> charter, IEnumerable<InviteBootstrapPeer> peers)
    {
        session.Execute(
            "INSERT INTO membership (id, network, charter, joined_ms) VALUES (1, $network, $charter, $now) " +
            "ON CONFLICT DO UPDATE SET charter = excluded.charter WHERE length(excluded.charter) > 0",
            ("$network", network.Hash.ToArray()), ("$charter", charter.ToArray()),
            ("$now", time.GetUtcNow().ToUnixTimeMilliseconds()));
        session.ExecuteEach(
            "INSERT OR REPLACE INTO invite_peer (endpoint, node) VALUES ($endpoint, $node)", peers,
            peer => [("$endpoint", peer.EndPoint.ToString()), ("$node", peer.Node?.Hash.ToArray())]);
    }
}
