using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Chooses this node's gossip neighbours: the connected peers with which it exchanges broadcasts. Both sides must agree
/// to such a link. A node seeks six neighbours among all members, including two that it dialled itself. It accepts up
/// to 12, or up to 24 if the requester has no neighbour at all.
/// </summary>
internal sealed class GossipNeighbourManager(
    GossipSessionTable sessions, PlumtreeBroadcaster broadcast, PeerAdmissionControl admission,
    GossipRecordSet records, CoreOutbox outbox, SplitMix64 random)
{
    private const int WantedNeighbours = 6, MaxNeighbours = 12, MaxUrgent = 24;
    private const int WantedOwnChoices = 2;

    /// <summary>Whether this node has fewer gossip neighbours than it wants, even if all that it asked agree.</summary>
    public bool WantsAnyNeighbours => sessions.RequestedLinks < WantedNeighbours;

    /// <summary>Whether this node has too few neighbours in total, or too few that it dialled itself.</summary>
    public bool WantsNeighbours => WantsAnyNeighbours || NeedsTrustedOutbound;

    /// <summary>Whether fewer than two neighbours are trusted peers that this node dialled itself.</summary>
    public bool NeedsTrustedOutbound
    {
        get
        {
            var lacking = WantedOwnChoices;
            foreach (var session in sessions.All)
                if (session.WeWantLink && admission.IsTrustedOutbound(session) && --lacking == 0)
                    return false;
            return true;
        }
    }

    private TimingProfile Timings => records.Timings;

    /// <summary>Asks connected peers to become gossip neighbours, if this node needs more.</summary>
    public void Update(Instant now)
    {
        if (sessions.Links >= WantedNeighbours && !NeedsTrustedOutbound) return;
        foreach (var session in sessions.All)
            if (session.IsEstablished)
                RequestIfWanted(session, now);
    }

    /// <summary>Returns the monotonic time at which this node can next ask a peer to become a neighbour.</summary>
    public long GetRequestDueMs()
    {
        var due = long.MaxValue;
        var lacksOwn = NeedsTrustedOutbound;
        if ((!WantsAnyNeighbours && !lacksOwn) || (sessions.Links >= WantedNeighbours && !lacksOwn)) return due;
        foreach (var session in sessions.All)
            if (session.IsEstablished && !session.WeWantLink && WantsLinkTo(session))
                due = Math.Min(due, PeriodicSchedule.GetNextDueMs(session.LinkRequestedMs, Timings.ReconcileMs));
        return due;
    }

    public void RequestIfWanted(GossipSession session, Instant now)
    {
        if (!session.WeWantLink && WantsLinkTo(session)) RequestLink(session, now);
    }

    /// <summary>
    /// Asks a peer to become a gossip neighbour, unless it was asked recently or its reputation score is too low.
    /// Returns whether the request was sent.
    /// </summary>
    public bool RequestLink(GossipSession session, Instant now)
    {
        if (!PeriodicSchedule.IsDue(session.LinkRequestedMs, Timings.ReconcileMs, now)) return false;
        if (!MayLink(session, now)) return false;
        (session.WeWantLink, session.LinkRequestedMs) = (true, now.MonotonicMs);
        outbox.Send(session.Id, new V1.Frame
        {
            Neighbour = new V1.Neighbour { Active = true, Urgent = sessions.Links == 0 },
        });
        return true;
    }

    /// <summary>Handles a peer's message that requests, accepts, rejects or ends a neighbour link.</summary>
    public void OnNeighbour(GossipSession session, V1.Neighbour message, Instant now)
    {
        var (before, isRequest) = (session.Active, message.Active && !session.WeWantLink);
        session.PeerWantsLink = message.Active;
        session.WeWantLink &= message.Active;
        if (isRequest)
        {
            // Reject explicitly, or the requester would count on this link and not look for another.
            session.WeWantLink = session.PeerWantsLink =
                admission.HasNeighbourSlot(session, GetMaxGranted(message.Urgent)) && MayLink(session, now);
            var answer = new V1.Neighbour { Active = session.WeWantLink };
            outbox.Send(session.Id, new V1.Frame { Neighbour = answer });
        }
        if (before && !session.Active && session.Tree.Eager) broadcast.Reroute();
        if (before || !session.Active) return;
        session.Tree.Eager = true;
        session.ReconcileState.RepeatSoon(Timings, now);
    }

    /// <summary>Stops using a peer as a gossip neighbour, but keeps the stream to it open.</summary>
    public void Unlink(GossipSession link)
    {
        link.WeWantLink = link.PeerWantsLink = false;
        outbox.Send(link.Id, new V1.Frame { Neighbour = new V1.Neighbour() });
        if (link.Tree.Eager) broadcast.Reroute();
    }

    /// <summary>
    /// Replaces a random gossip neighbour with another connected peer, to heal network partitions. Otherwise, after a
    /// long partition, nodes would have neighbours only on their own side, and records would cross only through
    /// reconciliation. The HyParView protocol does not detect such a split either.
    /// </summary>
    public void Rotate(Instant now)
    {
        var others = sessions.All.Where(s => s.IsEstablished && !s.IsRelayed && !s.WeWantLink && !s.PeerWantsLink)
            .ToList();
        var links = sessions.All.Where(s => s.Active).ToList();
        if (others.Count == 0) return;
        if (links.Count >= WantedNeighbours)
        {
            // Keep the minimum number of links that this node chose itself.
            var choices = sessions.All.Count(s => s.WeWantLink && admission.IsTrustedOutbound(s));
            var spare = links.Where(s => !admission.IsTrustedOutbound(s) || choices > WantedOwnChoices).ToList();
            if (spare.Count == 0) return;
            Unlink(spare[(int)random.NextBelow(spare.Count)]);
        }
        RequestIfWanted(others[(int)random.NextBelow(others.Count)], now);
    }

    // Both ends of a relayed stream already get broadcasts through the relay.
    private bool MayLink(GossipSession session, Instant now) =>
        !session.IsRelayed && admission.MayLink(session.Peer, now);

    private bool WantsLinkTo(GossipSession session) =>
        !session.IsRelayed && (WantsAnyNeighbours || (admission.IsTrustedOutbound(session) && NeedsTrustedOutbound));

    private static int GetMaxGranted(bool urgent) => urgent ? MaxUrgent : MaxNeighbours;
}
