using WeightSwarm.Control.Server;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Traffic;

/// <summary>Reports the current traffic rates and the relay's activity.</summary>
internal sealed class TrafficStatusMapper(
    TrafficMeter meter, RelayStatistics relay, MonthlyTrafficCounter monthly, LiveSettings settings) : IStatusSource
{
    public async Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        var (up, down, relayed) = await meter.GetRatesAsync(cancellation);
        reply.Traffic = new TrafficInfo { Up = (ulong)up, Down = (ulong)down, Relay = MapRelay(relayed) };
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
