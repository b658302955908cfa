using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Api.Http;

/// <summary>Collects the daemon's metrics for Prometheus.</summary>
internal sealed class MetricsCollector(
    SwarmHandle swarm, DonationLedger ledger, TorrentEngineHost engine, ReplicaTable replica,
    ScrubProgressTracker scrub, DiagnosticResultCache diagnostics, WorkPauseGate gate, BandwidthLimiter bandwidth,
    TrafficMeter traffic, RelayStatistics relay, LiveSettings settings, Clock clock)
{
    /// <summary>Returns all metrics in the text exposition format.</summary>
    public async Task<string> WriteAsync(CancellationToken cancellation)
    {
        var page = new PrometheusTextBuilder();
        page.Add(MetricDefinitions.BuildInfo, [([DaemonVersion.Text], 1)]);
        RiskMetrics.AddDiagnostics(page, diagnostics.All);
        page.Add(MetricDefinitions.Paused, gate.IsPaused ? 1 : 0);
        var (peers, held, fetching, reach) = await swarm.QueryAsync(
            core => (core?.Peers.Count() ?? 0, core?.Held, core?.Fetching, core?.GetReachability(clock.Now)),
            cancellation);
        // Counting a large catalogue is slow, so do it off the core's thread.
        if (reach is not null) RiskMetrics.AddNetwork(page, reach);
        page.Add(MetricDefinitions.Peers, peers);
        page.Add(MetricDefinitions.Donated, ledger.DonatedBytes);
        var donations = ledger.GetRecentStatus();
        page.Add(MetricDefinitions.Used, donations.Sum(d => d.UsedBytes));
        page.Add(MetricDefinitions.Free, donations.Sum(d => d.AvailableBytes));
        page.Add(MetricDefinitions.Held, CountSlices(held?.Values));
        page.Add(MetricDefinitions.Fetching, CountSlices(fetching?.Values));
        AddChecks(page);
        var counters = await engine.Engine.GetCountersAsync(cancellation);
        page.Add(MetricDefinitions.Received, counters.GetValueOrDefault("net.recv_payload_bytes"));
        page.Add(MetricDefinitions.Sent, counters.GetValueOrDefault("net.sent_payload_bytes"));
        page.Add(MetricDefinitions.ProofRead, replica.BytesProved);
        await AddTrafficAsync(page, cancellation);
        return page.ToString();
    }

    private async Task AddTrafficAsync(PrometheusTextBuilder page, CancellationToken cancellation)
    {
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

    private static int CountSlices(IEnumerable<SliceSet>? sets) => sets?.Sum(set => set.Count) ?? 0;

    private void AddChecks(PrometheusTextBuilder page)
    {
        var (lastMs, oldestMs) = (0L, long.MaxValue);
        scrub.VisitReadTimes(model: null, read => (lastMs, oldestMs) = (
            Math.Max(lastMs, read.ReadMs ?? 0), Math.Min(oldestMs, Math.Max(read.VerifiedMs, read.ReadMs ?? 0))));
        page.Add(MetricDefinitions.LastCheck, lastMs / 1000);
        if (oldestMs != long.MaxValue) page.Add(MetricDefinitions.OldestCheck, oldestMs / 1000);
    }
}
