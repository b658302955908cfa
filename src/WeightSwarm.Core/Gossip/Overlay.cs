using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Gossip.Buckets;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Decides which open streams are overlay links, which carry broadcasts. A node wants six neighbours from the whole
/// membership, two of which it chose itself. A link is active only when both sides request it. A node grants up to
/// twelve links, and twelve more to nodes that have none.
/// </summary>
internal sealed class Overlay(
    Sessions sessions, Broadcast broadcast, AdmissionControl admission, IMembers members, BucketBook? buckets,
    RecordSet records, Outbox outbox, SplitMix64 random)
{
    private const int WantedNeighbours = 6, MaxNeighbours = 12, MaxUrgent = 24, MaxNeighboursParted = 64;
    private const int WantedOwnChoices = 2, MaxOfNetwork = 3;

    /// <summary>Whether fewer links than wanted are pending or accepted.</summary>
    public bool WantsAnyNeighbours => sessions.Asked < WantedNeighbours;

    /// <summary>Whether another neighbour is needed, if only one that this node chooses itself.</summary>
    public bool WantsNeighbours => WantsAnyNeighbours || LacksOwnChoice;

    /// <summary>Whether too few links go to trusted peers that this node dialled itself.</summary>
    public bool LacksOwnChoice
    {
        get
        {
            var lacking = WantedOwnChoices;
            foreach (var session in sessions.All)
                if (session.WeAskedActive && IsOwnChoice(session) && --lacking == 0)
                    return false;
            return true;
        }
    }

    private Pace Pace => records.Pace;

    /// <summary>Whether this node dialled the peer itself and the peer is not on probation.</summary>
    public bool IsOwnChoice(Session session) => session.Outbound && !members.IsYoung(session.Peer);

    /// <summary>Requests links from peers that are already connected.</summary>
    public void Update(Instant now)
    {
        if (sessions.Links >= WantedNeighbours && !LacksOwnChoice) return;
        foreach (var session in sessions.All)
            if (session.Greeted)
                AskIfWanted(session, now);
    }

    /// <summary>Returns the monotonic time at which a link can next be requested from a connected peer.</summary>
    public long AskDueMs()
    {
        var due = long.MaxValue;
        var lacksOwn = LacksOwnChoice;
        if (!WantsAnyNeighbours && !lacksOwn || sessions.Links >= WantedNeighbours && !lacksOwn) return due;
        foreach (var session in sessions.All)
            if (session.Greeted && !session.WeAskedActive && WantsLinkTo(session))
                due = Math.Min(due, Timing.After(session.AskedMs, Pace.ReconcileMs));
        return due;
    }

    /// <summary>Requests a link if another neighbour is needed.</summary>
    public void AskIfWanted(Session session, Instant now)
    {
        if (!session.WeAskedActive && WantsLinkTo(session)) Ask(session, now);
    }

    /// <summary>Requests a link, unless one was requested recently or the peer's score is too low.</summary>
    /// <returns>Whether the request was sent.</returns>
    public bool Ask(Session session, Instant now)
    {
        if (!Timing.IsDue(session.AskedMs, Pace.ReconcileMs, now)) return false;
        if (!admission.MayLink(session.Peer, now)) return false;
        (session.WeAskedActive, session.AskedMs, session.ForBucket) = (true, now.MonotonicMs, false);
        outbox.Send(session.Id, new V1.Frame
        {
            Neighbour = new V1.Neighbour { Active = true, Urgent = sessions.Links == 0 },
        });
        return true;
    }

    /// <summary>Handles a peer's request, acceptance, rejection or termination of a link.</summary>
    public void OnNeighbour(Session session, V1.Neighbour ask, Instant now)
    {
        var before = session.Active;
        session.TheyAskedActive = ask.Active;
        if (!ask.Active)
        {
            session.WeAskedActive = false;
        }
        else if (!session.WeAskedActive)
        {
            // Reject explicitly, or the requester would count on this link and not look for another.
            session.WeAskedActive = session.TheyAskedActive =
                HasRoomFor(session, MaxGranted(ask.Urgent)) && admission.MayLink(session.Peer, now);
            session.ForBucket = session.WeAskedActive && ServesBucket(session.Peer);
            var answer = new V1.Neighbour { Active = session.WeAskedActive };
            outbox.Send(session.Id, new V1.Frame { Neighbour = answer });
        }
        if (before && !session.Active && session.Tree.Eager) broadcast.Reroute();
        if (before || !session.Active) return;
        session.Tree.Eager = true;
        session.Comparison.RepeatSoon(Pace, now);
    }

    /// <summary>Ends a link but keeps the stream open.</summary>
    public void Unlink(Session link)
    {
        link.WeAskedActive = link.TheyAskedActive = false;
        outbox.Send(link.Id, new V1.Frame { Neighbour = new V1.Neighbour() });
        if (link.Tree.Eager) broadcast.Reroute();
    }

    /// <summary>
    /// Replaces a random link with another. Otherwise, after a long partition, each side would keep only its internal
    /// links, and records would cross only through reconciliation. HyParView does not detect such a split either.
    /// </summary>
    public void Rotate(Instant now)
    {
        var others = sessions.All.Where(s => s.Greeted && !s.WeAskedActive && !s.TheyAskedActive).ToList();
        var links = sessions.All.Where(s => s.Active).ToList();
        if (others.Count == 0) return;
        if (links.Count >= WantedNeighbours)
        {
            // Keep the minimum number of links that this node chose itself.
            var choices = sessions.CountWhere(s => s.WeAskedActive && IsOwnChoice(s));
            var spare = links.Where(s => !IsOwnChoice(s) || choices > WantedOwnChoices).ToList();
            if (spare.Count == 0) return;
            Unlink(spare[(int)random.Below(spare.Count)]);
        }
        AskIfWanted(others[(int)random.Below(others.Count)], now);
    }

    /// <summary>
    /// Whether a link to the peer serves one of this node's buckets, and so is not counted among the six.
    /// </summary>
    public bool ServesBucket(NodeId peer) => records.IsParted && buckets!.Own.Own.Any(b => buckets.Has(peer, b));

    private bool WantsLinkTo(Session session) => WantsAnyNeighbours || IsOwnChoice(session) && LacksOwnChoice;

    private int MaxGranted(bool urgent) =>
        records.IsParted ? MaxNeighboursParted : urgent ? MaxUrgent : MaxNeighbours;

    /// <summary>
    /// Whether a link can be granted. Nodes on probation get at most half of the links, and each wide address range
    /// only a few, so an attacker with many nodes cannot crowd out peers that have no alternative.
    /// </summary>
    private bool HasRoomFor(Session session, int max)
    {
        if (sessions.Links >= max) return false;
        if (members.IsYoung(session.Peer) &&
            sessions.CountWhere(s => s.Active && members.IsYoung(s.Peer)) >= max / 2) return false;
        return AddressGroup.WideOf(session.Remote.Address) is not { } wide ||
            sessions.CountWhere(s => s.Active && AddressGroup.WideOf(s.Remote.Address) == wide) < MaxOfNetwork;
    }
}
