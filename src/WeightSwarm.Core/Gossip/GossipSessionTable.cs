using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip;

/// <summary>All open streams, including those still in the handshake, indexed by id and by peer.</summary>
internal sealed class GossipSessionTable
{
    private readonly SortedDictionary<SessionId, GossipSession> _inOrder = [];
    private readonly FlatHashMap<SessionId, GossipSession> _byId = new(salt: 0);
    private readonly FlatHashMap<NodeId, GossipSession> _established = new(salt: 0);
    private readonly SortedDictionary<NodeId, int> _streamsTo = [];
    private readonly GossipNeighbourCounter _neighbours = new();
    private GossipSession[]? _all;

    /// <summary>All streams, ordered by id. Cached until one opens or closes.</summary>
    public GossipSession[] All => _all ??= [.. _inOrder.Values];

    public int Count => _inOrder.Count;

    public int ClosedCount { get; private set; }

    /// <summary>Number of streams to current neighbours in the gossip overlay.</summary>
    public int Links => _neighbours.Refresh(All).Active;

    /// <inheritdoc cref="GossipNeighbourCounter.Requested"/>
    public int RequestedLinks => _neighbours.Refresh(All).Requested;

    public GossipSession? Find(SessionId id) => _byId.Find(id);

    /// <summary>Finds the established stream to a peer; null if there is none.</summary>
    public GossipSession? FindByPeer(NodeId peer) => _established.Find(peer);

    /// <summary>Counts the streams to a peer, including those still in the handshake.</summary>
    public int CountStreams(NodeId peer) => _streamsTo.GetValueOrDefault(peer);

    public GossipSession Add(CoreInput.SessionOpened opened, Instant now)
    {
        var session = new GossipSession(opened.Session, opened.Peer, opened.Outbound, opened.Remote, _neighbours, now)
        {
            IsRelayed = opened.IsRelayed,
            Lan = opened.Lan,
        };
        _inOrder.Add(session.Id, session);
        _byId.GetOrAddRef(session.Id) = session;
        _all = null;
        _streamsTo[session.Peer] = CountStreams(session.Peer) + 1;
        return session;
    }

    public void MarkEstablished(GossipSession session)
    {
        session.IsEstablished = true;
        _established.GetOrAddRef(session.Peer) = session;
    }

    /// <summary>Removes a stream and returns whether it was the established stream for its peer.</summary>
    public bool Remove(GossipSession session)
    {
        _inOrder.Remove(session.Id);
        _byId.Remove(session.Id);
        _all = null;
        _neighbours.Invalidate();
        ClosedCount++;
        if (--_streamsTo[session.Peer] == 0) _streamsTo.Remove(session.Peer);
        if (FindByPeer(session.Peer) != session) return false;
        _established.Remove(session.Peer);
        return true;
    }
}

/// <summary>Caches the number of overlay links, and recounts only after a link changes.</summary>
internal sealed class GossipNeighbourCounter
{
    private bool _isStale;

    /// <summary>Number of overlay links that both ends have agreed to.</summary>
    public int Active { get; private set; }

    /// <summary>Number of neighbour links that this node asked for, pending or accepted. The target is six.</summary>
    public int Requested { get; private set; }

    public void Invalidate() => _isStale = true;

    /// <summary>
    /// Invalidates the counts if a session flag changed. Returns the new value, for the flag's setter.
    /// </summary>
    public bool Track(bool before, bool after)
    {
        _isStale |= before != after;
        return after;
    }

    /// <summary>Recounts the links to gossip neighbours if any has changed, and returns this instance.</summary>
    public GossipNeighbourCounter Refresh(GossipSession[] all)
    {
        if (!_isStale) return this;
        (_isStale, Active, Requested) = (false, 0, 0);
        foreach (var session in all)
        {
            if (session.Active) Active++;
            if (session.WeWantLink) Requested++;
        }
        return this;
    }
}
