using WeightSwarm.Control.Server;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Traffic;

/// <summary>Reports the current traffic rates, the totals and the relay's activity.</summary>
internal sealed class TrafficStatusMapper(
    TrafficMeter meter, RelayStatistics relay, MonthlyTrafficCounter monthly, LiveSettings settings,
    DaemonOptions options) : IStatusSource
{
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        var (up, down, relayed) = await meter.GetRatesAsync(cancellation);
        reply.Traffic = new TrafficInfo { Up = (ulong)up, Down = (ulong)down, Relay = MapRelay(relayed) };
        if (options.IsLoopbackOnly) return;
        var (all, dht, gossip) = await meter.GetSinceStartAsync(cancellation);
        reply.Traffic.SinceStart = new TrafficTotals
        {
            SentBytes = (ulong)all.Sent,
            ReceivedBytes = (ulong)all.Received,
            DhtSentBytes = (ulong)dht.Sent,
            DhtReceivedBytes = (ulong)dht.Received,
            GossipSentBytes = (ulong)gossip.Sent,
            GossipReceivedBytes = (ulong)gossip.Received,
        };
    }

    private RelayInfo MapRelay(long rate) => new()
    {
        Offered = relay.IsOffered,
        Circuits = (uint)relay.Circuits,
        Rate = (ulong)rate,
        RateLimit = (ulong)settings.Latest.Get<int>(SettingTable.RelayRate),
        MonthBytes = (ulong)monthly.GetUsage().RelayedBytes,
    };
}
