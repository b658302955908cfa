using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Starts and stops relaying for others as this node's settings, pause state and reachability change. If this node is
/// behind NAT, keeps it connected to the relay through which others reach it.
/// </summary>
internal sealed class RelayLoop(
    RelayPolicy policy, SwarmHandle swarm, Relay relay, NodeDescriptionPublisher description, PeerConnector connector,
    Clock clock) : PeriodicLoop(clock)
{
    // Finding the node's own relay scans all members.
    private const long RelayCheckIntervalMs = 15_000;

    private long _relayCheckedMs = clock.Now.MonotonicMs;

    // Read when the service is created, which is before the node first describes itself.
    private bool _published = policy.OffersRelay;

    protected override bool IsEnabled => policy.UsesRelays;

    protected override long IntervalMs => 1_000;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var (isBehindNat, offers) = (swarm.Current?.IsBehindNat, policy.OffersRelay);
        await relay.ReviewAsync(offers && isBehindNat == false, policy.Rate, stopping);
        if (offers != _published) description.Refresh();
        _published = offers;
        if (isBehindNat != true || Clock.Now.MonotonicMs - _relayCheckedMs < RelayCheckIntervalMs) return;
        _relayCheckedMs = Clock.Now.MonotonicMs;
        if (await swarm.GetViewAsync(stopping) is { } view && RelaySelector.Select(view, view.Self) is [var own, ..])
            connector.ConnectInBackground(own);
    }
}
