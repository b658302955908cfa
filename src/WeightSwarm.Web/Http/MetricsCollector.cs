using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>Collects the daemon's metrics for Prometheus.</summary>
internal sealed class MetricsCollector(
    SwarmHandle swarm, DonationLedger ledger, ScrubProgressTracker scrub, RiskMetrics risks, TrafficMetrics traffic,
    FollowService follows)
{
    /// <summary>Returns all metrics in the text exposition format.</summary>
    public async Task<string> WriteAsync(CancellationToken cancellation)
    {
        var page = new PrometheusTextBuilder();
        page.Add(MetricDefinitions.BuildInfo, [([DaemonVersion.Text], 1)]);
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        risks.Add(page, snapshot);
        page.Add(MetricDefinitions.Peers, snapshot?.Peers.Length ?? 0);
        page.Add(MetricDefinitions.Donated, ledger.DonatedBytes);
        var donations = ledger.GetRecentStatus();
        page.Add(MetricDefinitions.Used, donations.Sum(d => d.UsedBytes + d.HistoryBytes));
        page.Add(MetricDefinitions.Free, donations.Sum(d => d.AvailableBytes));
        page.Add(MetricDefinitions.Held, CountSlices(snapshot?.Held.Values));
        page.Add(MetricDefinitions.Fetching, CountSlices(snapshot?.Fetching.Values));
        AddChecks(page);
        await traffic.AddAsync(page, cancellation);
        AddFollowRules(page, [.. (await follows.ListRecentAsync(cancellation)).Where(one => !one.Rule.IsOnce)]);
        return page.ToString();
    }

    private static void AddFollowRules(PrometheusTextBuilder page, List<Follower> rules)
    {
        void Add(MetricDefinition metric, Func<Follower, long> read) =>
            page.Add(metric, rules.Select(one => (new[] { one.Rule.Source }, read(one))));

        page.Add(MetricDefinitions.FollowModels, rules.SelectMany(one => Enum.GetValues<FollowStatus>().Select(
            status => (new[] { one.Rule.Source, $"{status}".ToLowerInvariant() }, one.Plan![status].LongCount()))));
        Add(MetricDefinitions.FollowQueued, one => one.Plan![FollowStatus.Queued].Sum(model => model.Bytes));
        Add(MetricDefinitions.FollowIntake, one => one.Plan!.IntakeBytes);
        Add(MetricDefinitions.FollowCheck, one => one.State.CheckedMs / 1000);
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
