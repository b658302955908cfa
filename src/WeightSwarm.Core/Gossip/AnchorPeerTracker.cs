using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Core.Gossip;

/// <summary>
/// Tracks the anchors: the two longest-lived neighbours that this node chose itself. It dials them first after a
/// restart, so an attacker cannot eclipse the node by being first to connect.
/// </summary>
internal sealed class AnchorPeerTracker(
    GossipSessionTable sessions, PeerAdmissionControl admission, CoreOutbox outbox)
{
    private List<RememberedPeer> _anchors = [];

    /// <summary>Saves the two longest-lived neighbours if they have changed.</summary>
    public void Update()
    {
        GossipSession? oldest = null, second = null;
        foreach (var session in sessions.All)
            if (session.Active && admission.IsTrustedOutbound(session))
            {
                if (oldest is null || session.OpenedMs < oldest.OpenedMs) (oldest, second) = (session, oldest);
                else if (second is null || session.OpenedMs < second.OpenedMs) second = session;
            }
        var found = second is not null ? 2 : oldest is not null ? 1 : 0;
        // Keep the previous anchors rather than replace them with fewer.
        if (found < _anchors.Count) return;
        if (found == _anchors.Count && IsAnchor(0, oldest) && IsAnchor(1, second)) return;
        _anchors = [.. new[] { oldest, second }.OfType<GossipSession>()
            .Select(s => new RememberedPeer(s.Peer, s.Remote))];
        outbox.Add(new CoreOutput.AnchorPeersChanged(_anchors));
    }

    private bool IsAnchor(int place, GossipSession? session) => session is null ||
        (_anchors[place].Node == session.Peer && _anchors[place].EndPoint.Equals(session.Remote));
}
