using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Api.Http;

/// <summary>Writes the metrics on transferred and relayed bytes.</summary>
internal sealed class TrafficMetrics(
    TorrentEngineHost engine, ReplicaTable table, BandwidthLimiter bandwidth, TrafficMeter traffic,
    RelayStatistics relay, LiveSettings settings)
{
    public async Task AddAsync(PrometheusTextBuilder page, CancellationToken cancellation)
    {
        var counters = await engine.Engine.GetCountersAsync(cancellation);
        page.Add(MetricDefinitions.Received, counters.GetValueOrDefault("net.recv_payload_bytes"));
        page.Add(MetricDefinitions.Sent, counters.GetValueOrDefault("net.sent_payload_bytes"));
        page.Add(MetricDefinitions.ProofRead, table.BytesProved);
        var usage = await bandwidth.CountTrafficAsync(cancellation);
        page.Add(MetricDefinitions.MonthTraffic, usage.Bytes);
        page.Add(MetricDefinitions.MonthCap, usage.CapBytes);
        page.Add(MetricDefinitions.RelayOffered, relay.IsOffered ? 1 : 0);
        page.Add(MetricDefinitions.RelayCircuits, relay.Circuits);
        // Measuring a rate can take 400 ms.
        page.Add(
            MetricDefinitions.RelayRate, relay.Circuits == 0 ? 0 : (await traffic.GetRatesAsync(cancellation)).Relayed);
        page.Add(MetricDefinitions.RelayLimit, settings.Latest.Get<int>(SettingTable.RelayRate));
        page.Add(MetricDefinitions.RelayMonth, usage.RelayedBytes);
    }
}
