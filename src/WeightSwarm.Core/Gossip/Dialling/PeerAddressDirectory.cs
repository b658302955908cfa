using System.Net;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip.Dialling;

/// <summary>
/// The addresses that this node may dial. They outlive the node records that listed them: after a long partition, each
/// side's records have expired on the other, and only the addresses can reconnect them.
/// </summary>
internal sealed class PeerAddressDirectory(
    NodeId self, GossipRecordSet records, IMembershipQueries members, CoreOutbox outbox, SplitMix64 random,
    ReadOnlyMemory<byte> secret)
{
    private const int MaxFailures = 5, MaxAddresses = 1 << 18, MaxUnconfirmed = 32, MaxOwn = 16, MaxDraws = 64;

    private readonly SortedDictionary<string, PeerAddress> _all = new(StringComparer.Ordinal);
    private readonly SortedDictionary<NodeId, List<PeerAddress>> _byPeer = [];
    // The addresses from which neighbours are chosen.
    private readonly AddressBook<PeerAddress> _book = new(secret);
    // This node's own addresses, which the DHT returns along with others.
    private readonly SortedSet<string> _own = new(StringComparer.Ordinal);
    // Caches, reset to null when the set changes.
    private PeerAddress[]? _inOrder;
    private NodeId[]? _peers;
    private bool _hasIPv6;

    /// <summary>All addresses, in order. Cached until one is added or removed.</summary>
    public PeerAddress[] All => _inOrder ??= [.. _all.Values];

    public int PendingDials { get; private set; }

    public bool HasPeers => _byPeer.Count > 0;

    private TimingProfile Timings => records.Timings;

    public IReadOnlyList<PeerAddress> GetAddresses(NodeId peer) => _byPeer.GetValueOrDefault(peer) ?? [];

    /// <summary>Adds a bootstrap address from an invite. Any node that answers at the address is accepted.</summary>
    public void AddInvited(IPEndPoint endPoint, Instant now) => Remember(endPoint, null, true, null, now);

    /// <summary>Adds a limited number of unconfirmed peer addresses found through the DHT.</summary>
    public void AddDiscovered(IReadOnlyList<IPEndPoint> endPoints, Instant now)
    {
        var remaining = MaxUnconfirmed - All.Count(a => a.Unconfirmed);
        foreach (var endPoint in endPoints)
        {
            if (remaining <= 0) return;
            if (Find(endPoint) is not null || _own.Contains(endPoint.ToString())) continue;
            Remember(endPoint, null, false, null, now);
            if (Find(endPoint) is not { } address) continue;
            address.Unconfirmed = true;
            remaining--;
        }
    }

    /// <summary>Restores the peers reached before the restart, including the two to dial first (anchors).</summary>
    public void Remember(IReadOnlyList<RememberedPeer> anchors, IReadOnlyList<RememberedPeer> reached, Instant now)
    {
        foreach (var (known, trust) in anchors.Select(a => (a, PeerTrustLevel.Anchor))
            .Concat(reached.Select(r => (r, PeerTrustLevel.Reached))))
        {
            Remember(known.EndPoint, known.Node, true, null, now);
            if (Find(known.EndPoint) is { } address && trust > address.Trust) address.Trust = trust;
        }
    }

    /// <summary>
    /// Replaces a node's addresses with those in its node record. <paramref name="source"/> is the address of the peer
    /// that delivered the record, or null for a record from local storage.
    /// </summary>
    public void Learn(Record node, IPAddress? source, Instant now)
    {
        if (node.Author == self || !members.IsAdmitted(node.Author)) return;
        var body = RecordBodyCodec.ReadNode(node);
        var listed = NodeRecordAddresses.GetGossip(body).Concat(_hasIPv6 ? NodeRecordAddresses.GetIPv6Gossip(body) : [])
            .ToList();
        foreach (var old in GetAddresses(node.Author).Where(a => !a.Invited && !listed.Contains(a.EndPoint)).ToList())
            Forget(old);
        foreach (var endPoint in listed) Remember(endPoint, node.Author, false, source, now);
    }

    /// <summary>Sets whether this node has IPv6, and therefore also uses IPv6-only addresses.</summary>
    public void SetIPv6Enabled(bool enabled, Instant now)
    {
        if (enabled == _hasIPv6) return;
        _hasIPv6 = enabled;
        foreach (var node in records.List(r => r.Kind == RecordKind.Node)) Learn(node, null, now);
    }

    /// <summary>Marks an address as this node's own, so that it is not dialled.</summary>
    public void MarkOwn(IPEndPoint endPoint)
    {
        if (_own.Count < MaxOwn) _own.Add(endPoint.ToString());
        Forget(endPoint);
    }

    public void Forget(IPEndPoint endPoint)
    {
        if (Find(endPoint) is { } address) Forget(address);
    }

    /// <summary>
    /// Removes a bootstrap address if dialling it has failed. Call when a host name no longer resolves to it.
    /// </summary>
    public void ForgetIfFailing(IPEndPoint endPoint)
    {
        if (Find(endPoint) is { Invited: true, Failures: > 0 } address) Forget(address);
    }

    public void ResetBackoff()
    {
        foreach (var address in All) address.ResetBackoff();
    }

    public void Dial(PeerAddress address)
    {
        SetDialling(address, true);
        outbox.Add(new CoreOutput.DialPeerRequest(address.EndPoint, address.Peer));
    }

    public void OnDialFailed(IPEndPoint endPoint, Instant now)
    {
        if (Find(endPoint) is not { } address) return;
        SetDialling(address, false);
        address.Failures = Math.Min(address.Failures + 1, MaxFailures);
        // Shorten the backoff by up to half at random. Otherwise all nodes separated by one partition would retry in
        // step, and all wait out the same long backoff after it heals.
        var retryMs = GetBackoffMs(address);
        address.NotBeforeMs = now.MonotonicMs + retryMs - random.NextBelow(retryMs / 2 + 1);
        var kept = address.Invited || address.Failures < MaxFailures ||
            now.MonotonicMs - address.KnownMs < Timings.LostMs;
        if (!kept || address.IsBogus) Forget(address);
    }

    /// <summary>Records which node answered at an address, so that it is not dialled again while connected.</summary>
    public void OnConnected(IPEndPoint endPoint, NodeId peer)
    {
        if (Find(endPoint) is { } address) SetPeer(address, peer);
    }

    public void OnHandshakeCompleted(GossipSession session, Instant now)
    {
        if (Find(session.Remote) is not { } address) return;
        SetDialling(address, false);
        (address.Failures, address.KnownMs, address.Unconfirmed) = (0, now.MonotonicMs, false);
        _book.MarkTried(address);
        outbox.Add(new CoreOutput.SavePeerAddressRequest(new RememberedPeer(session.Peer, address.EndPoint)));
    }

    /// <summary>Records a closed connection. If it was short-lived, the next dial is delayed.</summary>
    public void OnClosed(GossipSession session)
    {
        if (Find(session.Remote) is not { } address) return;
        SetDialling(address, false);
        if (!session.IsEstablished) address.Failures = Math.Min(address.Failures + 1, MaxFailures);
        address.NotBeforeMs = session.OpenedMs + GetBackoffMs(address);
        if (address.IsBogus) Forget(address);
    }

    /// <summary>
    /// Picks a random address that satisfies the predicate, or null. The choice is weighted so that an attacker gains
    /// little by supplying many addresses.
    /// </summary>
    public PeerAddress? Draw(Predicate<PeerAddress> fits) => _book.Draw(random, fits);

    /// <summary>Picks one of the most trusted addresses that fit, a preferred one if possible; or null.</summary>
    public PeerAddress? DrawMostTrusted(Predicate<PeerAddress> fits, Predicate<PeerAddress> isPreferred)
    {
        List<PeerAddress> best = [];
        var highest = (PeerTrustLevel.None, false);
        foreach (var address in All)
        {
            var trust = GetTrust(address);
            if (trust == PeerTrustLevel.None || !fits(address)) continue;
            var rank = (trust, isPreferred(address));
            if (rank.CompareTo(highest) > 0) (highest, best) = (rank, []);
            if (rank == highest) best.Add(address);
        }
        return best.Count == 0 ? null : best[(int)random.NextBelow(best.Count)];
    }

    /// <summary>
    /// Returns how far the peer at an address is trusted. A recently joined node is not trusted, unless it was one of
    /// this node's longest-lived neighbours in the previous run.
    /// </summary>
    public PeerTrustLevel GetTrust(PeerAddress address) =>
        address.Trust == PeerTrustLevel.Anchor ? PeerTrustLevel.Anchor
        : address.Peer is not { } peer || members.IsOnProbation(peer) ? PeerTrustLevel.None
        : address.Trust > PeerTrustLevel.Known ? address.Trust : PeerTrustLevel.Known;

    /// <summary>Picks a random node with a known address. Tries to avoid new nodes not yet trusted.</summary>
    public NodeId DrawPeer()
    {
        _peers ??= [.. _byPeer.Keys];
        NodeId peer = default;
        for (var draw = 0; draw < MaxDraws; draw++)
        {
            peer = _peers[random.NextBelow(_peers.Length)];
            if (!members.IsOnProbation(peer)) break;
        }
        return peer;
    }

    public PeerAddress? Find(IPEndPoint endPoint) => _all.GetValueOrDefault(endPoint.ToString());

    private void Remember(IPEndPoint endPoint, NodeId? peer, bool invited, IPAddress? source, Instant now)
    {
        if (endPoint.Port == 0) return;
        if (Find(endPoint) is not { } address)
        {
            if (_all.Count >= MaxAddresses) return;
            _all.Add(endPoint.ToString(), address = new PeerAddress(endPoint, invited));
            _inOrder = null;
            _book.Add(address, source);
        }
        address.KnownMs = now.MonotonicMs;
        if (peer is { } id) SetPeer(address, id);
        if (invited || peer is not null) address.Unconfirmed = false;
    }

    private void SetPeer(PeerAddress address, NodeId peer)
    {
        if (address.Peer == peer) return;
        ClearPeer(address);
        address.Peer = peer;
        _byPeer.GetOrAdd(peer).Add(address);
    }

    private void ClearPeer(PeerAddress address)
    {
        _peers = null;
        if (address.Peer is { } peer && _byPeer.TryGetValue(peer, out var all) && all.Remove(address) && all.Count == 0)
            _byPeer.Remove(peer);
    }

    private void SetDialling(PeerAddress address, bool dialling)
    {
        if (address.Dialling != dialling) PendingDials += dialling ? 1 : -1;
        address.Dialling = dialling;
    }

    private void Forget(PeerAddress address)
    {
        SetDialling(address, false);
        _all.Remove(address.EndPoint.ToString());
        _inOrder = null;
        _book.Remove(address);
        ClearPeer(address);
    }

    private long GetBackoffMs(PeerAddress address) => Timings.DialRetryMs << Math.Max(0, address.Failures - 1);
}
