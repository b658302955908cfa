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
/// The overlay: which of the open streams are links, over which news travels. A node wants six neighbours drawn from
/// the full membership, two of them of its own choice. A link is one only when both sides asked for it; up to twelve
/// are granted, and up to twelve more to nodes that have none.
/// </summary>
internal sealed class Overlay(
    Sessions sessions, Broadcast broadcast, AdmissionControl admission, IMembers members, BucketBook? buckets,
    RecordSet records, Outbox outbox, SplitMix64 random)
{
    private const int WantedNeighbours = 6, MaxNeighbours = 12, MaxUrgent = 24, MaxNeighboursParted = 64;
    private const int WantedOwnChoices = 2, MaxOfNetwork = 3;

    /// <summary>Whether fewer neighbours than wanted have been asked.</summary>
    public bool WantsAnyNeighbours => sessions.Asked < WantedNeighbours;

    /// <summary>Whether another neighbour is wanted, be it only one of this node's own choice.</summary>
    public bool WantsNeighbours => WantsAnyNeighbours || LacksOwnChoice;

    /// <summary>Whether too few links are to nodes that this one dialled itself and relies on.</summary>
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

    /// <summary>Whether this node dialled a peer itself, and relies on it.</summary>
    public bool IsOwnChoice(Session session) => session.Outbound && !members.IsYoung(session.Peer);

    /// <summary>Asks those who have a stream to this node already.</summary>
    public void Update(Instant now)
    {
        if (sessions.Links >= WantedNeighbours && !LacksOwnChoice) return;
        foreach (var session in sessions.All)
            if (session.Greeted)
                AskIfWanted(session, now);
    }

    /// <summary>When (monotonic) somebody with an open stream may be asked next.</summary>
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

    /// <summary>Asks a peer to be a neighbour, if another one is wanted.</summary>
    public void AskIfWanted(Session session, Instant now)
    {
        if (!session.WeAskedActive && WantsLinkTo(session)) Ask(session, now);
    }

    /// <summary>Asks a peer for a link; a refusal holds for a while.</summary>
    /// <returns>Whether it was asked.</returns>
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

    /// <summary>A peer asks for a link, grants one, refuses one or gives one up.</summary>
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
            // A refusal is said, or the asker would count on this link and look for no other.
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

    /// <summary>Gives a link up; the stream stays.</summary>
    public void Unlink(Session link)
    {
        link.WeAskedActive = link.TheyAskedActive = false;
        outbox.Send(link.Id, new V1.Frame { Neighbour = new V1.Neighbour() });
        if (link.Tree.Eager) broadcast.Reroute();
    }

    /// <summary>
    /// Gives one link, drawn at random, up for another. Without it two halves that were apart for long keep their links
    /// to themselves, and news crosses only by anti-entropy (HyParView does not notice such a split either).
    /// </summary>
    public void Rotate(Instant now)
    {
        var others = sessions.All.Where(s => s.Greeted && !s.WeAskedActive && !s.TheyAskedActive).ToList();
        var links = sessions.All.Where(s => s.Active).ToList();
        if (others.Count == 0) return;
        if (links.Count >= WantedNeighbours)
        {
            // Not one of the few that this node chose to rely on.
            var choices = sessions.CountWhere(s => s.WeAskedActive && IsOwnChoice(s));
            var spare = links.Where(s => !IsOwnChoice(s) || choices > WantedOwnChoices).ToList();
            if (spare.Count == 0) return;
            Unlink(spare[(int)random.Below(spare.Count)]);
        }
        AskIfWanted(others[(int)random.Below(others.Count)], now);
    }

    /// <summary>Whether a link serves a bucket of this node's own, and is not counted among the six.</summary>
    public bool ServesBucket(NodeId peer) => records.IsParted && buckets!.Own.Own.Any(b => buckets.Has(peer, b));

    private bool WantsLinkTo(Session session) => WantsAnyNeighbours || IsOwnChoice(session) && LacksOwnChoice;

    private int MaxGranted(bool urgent) =>
        records.IsParted ? MaxNeighboursParted : urgent ? MaxUrgent : MaxNeighbours;

    /// <summary>
    /// Whether a link may be granted. Half of them are kept from nodes on probation, and of one wide network only a few
    /// get one: whoever makes many nodes must not take all places before those who have nobody else to ask.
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
