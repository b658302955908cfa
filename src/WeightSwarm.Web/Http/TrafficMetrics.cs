using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Web.Http;

/// <summary>Writes the metrics on transferred and relayed bytes.</summary>
internal sealed class TrafficMetrics(
    TorrentEngineHost engine, IReadOnlyReplicaTable table, BandwidthLimiter bandwidth, TrafficMeter traffic,
    RelayStatistics relay, LiveSettings settings)
{
    public async Task AddAsync(PrometheusTextBuilder text, CancellationToken cancellation)
    {
        var counters = await engine.Engine.GetCountersAsync(cancellation);
        text.Add(MetricDefinitions.Received, counters.GetValueOrDefault("net.recv_payload_bytes"));
        text.Add(MetricDefinitions.Sent, counters.GetValueOrDefault("net.sent_payload_bytes"));
        text.Add(MetricDefinitions.ProofRead, table.BytesProved);
        var usage = await bandwidth.CountTrafficAsync(cancellation);
        text.Add(MetricDefinitions.MonthTraffic, usage.Bytes);
        text.Add(MetricDefinitions.MonthOutsiders, usage.OutsiderBytes);
        text.Add(MetricDefinitions.MonthCap, usage.CapBytes);
        text.Add(MetricDefinitions.RelayOffered, relay.IsOffered ? 1 : 0);
        text.Add(MetricDefinitions.RelayCircuits, relay.Circuits);
        // Measuring a rate can take 400 ms.
        text.Add(
            MetricDefinitions.RelayRate, relay.Circuits == 0 ? 0 : (await traffic.GetRatesAsync(cancellation)).Relayed);
        text.Add(MetricDefinitions.RelayLimit, settings.Latest.Get<int>(SettingTable.RelayRate));
        text.Add(MetricDefinitions.RelayMonth, usage.RelayedBytes);
    }
}
