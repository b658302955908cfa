using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Tunnels;

/// <summary>
/// Starts and stops relaying for others as this node's settings, pause state and reachability change. If this node is
/// behind NAT, keeps it connected to the relay through which others reach it.
/// </summary>
internal sealed class RelayLoop(
    RelayPolicy policy, LiveSettings settings, SwarmHandle swarm, Relay relay,
    RelayStatistics statistics, NetworkMembershipService network, PeerConnector connector, Clock clock) : BackgroundLoop
{
    // Finding the node's own relay scans all members.
    private const int TicksPerRelayCheck = 15;

    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    // Read when the service is created, which is before the node first describes itself.
    private bool _published = policy.OffersRelay;

    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        if (!policy.UsesRelays) await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, stopping);
        var ticks = 0L;
        while (true)
        {
            var isBehindNat = await swarm.QueryAsync(core => core?.IsBehindNat, stopping);
            relay.SetRate(settings.Latest.Get<int>(SettingTable.RelayRate));
            var offers = policy.OffersRelay;
            statistics.IsOffered = offers && isBehindNat == false;
            if (offers != _published) network.RefreshDescription();
            _published = offers;
            await relay.ReviewAsync(stopping);
            if (isBehindNat == true && ++ticks % TicksPerRelayCheck == 0 && await swarm.QueryAsync(
                core => core?.View is { } view ? RelaySelector.Select(view, core.Self) : [], stopping) is [var own, ..])
                connector.ConnectInBackground(own);
            await clock.WaitForPollAsync(_interval, stopping);
        }
    }
}
