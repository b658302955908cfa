using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip;

/// <summary>The open streams, greeted or not: one by its id or its peer, or all in order.</summary>
internal sealed class Sessions
{
    private readonly SortedDictionary<SessionId, Session> _inOrder = [];
    private readonly FlatMap<SessionId, Session> _byId = new(salt: 0);
    private readonly FlatMap<NodeId, Session> _greeted = new(salt: 0);
    private readonly SortedDictionary<NodeId, int> _streamsTo = [];
    private readonly LinkCount _links = new();
    private Session[]? _all;

    /// <summary>Every stream in order of its id; made anew only when one comes or goes.</summary>
    public Session[] All => _all ??= [.. _inOrder.Values];

    public int Count => _inOrder.Count;

    /// <summary>Streams that have been closed since the start.</summary>
    public int Closed { get; private set; }

    /// <summary>Links of the overlay: streams that both sides want as such.</summary>
    public int Links => _links.Of(All).Active;

    /// <summary>Links that this side asked for among its six neighbours, granted or not.</summary>
    public int Asked => _links.Of(All).Asked;

    public Session? Find(SessionId id) => _byId.Find(id);

    /// <summary>The greeted stream to a peer, or null.</summary>
    public Session? With(NodeId peer) => _greeted.Find(peer);

    /// <summary>Streams to a peer, greeted or not.</summary>
    public int CountOf(NodeId peer) => _streamsTo.GetValueOrDefault(peer);

    public int CountWhere(Predicate<Session> which)
    {
        var count = 0;
        foreach (var session in All)
            if (which(session))
                count++;
        return count;
    }

    public Session Add(CoreInput.SessionOpened opened, Instant now)
    {
        var session = new Session(opened.Session, opened.Peer, opened.Outbound, opened.Remote, _links, now);
        _inOrder.Add(session.Id, session);
        _byId.At(session.Id) = session;
        _all = null;
        _streamsTo[session.Peer] = CountOf(session.Peer) + 1;
        return session;
    }

    /// <summary>From now on this is the stream to its peer.</summary>
    public void Greet(Session session)
    {
        session.Greeted = true;
        _greeted.At(session.Peer) = session;
    }

    /// <summary>Takes a stream out.</summary>
    /// <returns>Whether it was the greeted one to its peer.</returns>
    public bool Remove(Session session)
    {
        _inOrder.Remove(session.Id);
        _byId.Remove(session.Id);
        _all = null;
        _links.Forget();
        Closed++;
        if (--_streamsTo[session.Peer] == 0) _streamsTo.Remove(session.Peer);
        if (With(session.Peer) != session) return false;
        _greeted.Remove(session.Peer);
        return true;
    }
}
