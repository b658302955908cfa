using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Api.Http;

/// <summary>Collects the daemon's metrics for Prometheus.</summary>
internal sealed class Metrics(
    SwarmInbox inbox, DonationLedger ledger, EngineHost engine, CustodyTable custody, ScrubProgress scrub,
    LatestTroubles troubles, WorkGate gate, Clock clock)
{
    /// <summary>Returns all metrics in the text exposition format.</summary>
    public async Task<string> WriteAsync(CancellationToken cancellation)
    {
        var page = new MetricPage();
        page.Add(MetricTable.BuildInfo, [([DaemonVersion.Text], 1)]);
        if (troubles.All is { } all) AddTroubles(page, all);
        page.Add(MetricTable.Paused, gate.IsPaused ? 1 : 0);
        var (peers, held, fetching, view) = await inbox.AskAsync(core => (
            core?.Peers.Count() ?? 0, Count(core?.Held.Values), Count(core?.Fetching.Values), core?.View),
            cancellation);
        // Counting a large catalogue is slow, so do it off the core's thread.
        if (view is not null) AddNetwork(page, view, clock.Now);
        page.Add(MetricTable.Peers, peers);
        page.Add(MetricTable.Given, ledger.DonatedBytes);
        var donations = ledger.Look();
        page.Add(MetricTable.Used, donations.Sum(d => d.UsedBytes));
        page.Add(MetricTable.Free, donations.Sum(d => d.RoomBytes));
        page.Add(MetricTable.Held, held);
        page.Add(MetricTable.Fetching, fetching);
        AddChecks(page);
        var counters = await engine.Engine.GetCountersAsync(cancellation);
        page.Add(MetricTable.Received, counters.GetValueOrDefault("net.recv_payload_bytes"));
        page.Add(MetricTable.Sent, counters.GetValueOrDefault("net.sent_payload_bytes"));
        page.Add(MetricTable.ProofRead, custody.BytesProved);
        return page.ToString();
    }

    private static int Count(IEnumerable<SliceSet>? sets) => sets?.Sum(set => set.Count) ?? 0;

    private static void AddTroubles(MetricPage page, IReadOnlyList<Trouble> all)
    {
        page.Add(MetricTable.NeedOwner, all.Count(trouble => trouble.Kind.Gravity > Gravity.Note));
        page.Add(MetricTable.Troubles, all.GroupBy(trouble => trouble.Kind)
            .Select(kind => (new[] { kind.Key.Name, TroubleWords.Of(kind.Key.Gravity) },
                (long)kind.Sum(trouble => Math.Max(1, trouble.Things.Count)))));
    }

    private static void AddNetwork(MetricPage page, SwarmView view, Instant now)
    {
        var report = HealthReport.Of(view, now);
        page.Add(MetricTable.Models, Enum.GetValues<Risk>()
            .Select(risk => (new[] { HealthReport.Word(risk) }, (long)report.Count(risk))));
        var models = report.Models.Where(model => model.Entry.Slices > 0).ToList();
        if (models.Count > 0) page.Add(MetricTable.FewestCopies, models.Min(model => model.Counted));
        var others = view.Nodes.Values.Where(node => node.Id != view.Self).ToList();
        var online = others.Count(node => node.AbsentSinceMs is null);
        page.Add(MetricTable.Nodes, [(["online"], online), (["absent"], others.Count - online)]);
    }

    private void AddChecks(MetricPage page)
    {
        var reads = scrub.Reads();
        page.Add(MetricTable.LastCheck, reads.Select(read => read.ReadMs ?? 0).DefaultIfEmpty(0).Max() / 1000);
        if (reads.Count > 0)
            page.Add(MetricTable.OldestCheck, reads.Min(read => Math.Max(read.VerifiedMs, read.ReadMs ?? 0)) / 1000);
    }
}
