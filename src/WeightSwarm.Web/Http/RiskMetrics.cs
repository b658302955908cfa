using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Web.Http;

/// <summary>Writes the metrics that repeat what <c>doctor</c> and <c>health</c> report.</summary>
internal sealed class RiskMetrics(DiagnosticResultCache diagnostics, WorkPauseGate gate, Clock clock)
{
    public void Add(PrometheusTextBuilder text, SwarmSnapshot? snapshot)
    {
        // Null until the first check has run.
        var all = diagnostics.All;
        if (all is not null)
        {
            text.Add(MetricDefinitions.NeedAttention, all.Count(problem => problem.Kind.Severity > Severity.Note));
            text.Add(MetricDefinitions.Diagnostics, SumByKind(all, problem => Math.Max(1, problem.Items.Count)));
            text.Add(MetricDefinitions.Deferred, SumByKind(all, problem => problem.Deferred.Count));
        }
        text.Add(MetricDefinitions.LastCopies, (all ?? [])
            .Where(problem => problem.Kind.Name == DiagnosticKinds.ModelAtRisk.Name && !problem.IsNextStep)
            .Sum(problem => problem.Items.Count - problem.Deferred.Count));
        text.Add(MetricDefinitions.Paused, gate.IsPaused ? 1 : 0);
        if (snapshot?.GetReachability(clock.Now) is { } reach) AddNetwork(text, reach);
    }

    private static void AddNetwork(PrometheusTextBuilder text, PeerReachability reach)
    {
        var report = ModelHealthReport.Compute(reach);
        text.Add(MetricDefinitions.Models, Enum.GetValues<ModelLossRisk>()
            .Select(risk => (new[] { risk.ToName() }, (long)report.Count(risk))));
        var models = report.Models.Where(one => one.Entry.Slices > 0 && one.Risk != ModelLossRisk.Arriving).ToList();
        if (models.Count > 0)
        {
            text.Add(MetricDefinitions.MinCopies, models.Min(model => model.Counted));
            text.Add(MetricDefinitions.MinOnlineCopies, models.Min(model => model.Online));
        }
        var online = reach.Others.Count(node => reach.IsOnline(node.Id));
        text.Add(MetricDefinitions.Nodes, [(["online"], online), (["absent"], reach.Others.Count() - online)]);
    }

    private static IEnumerable<(string[], long)> SumByKind(IEnumerable<Diagnostic> all, Func<Diagnostic, int> count) =>
        all.GroupBy(problem => (problem.Kind.Name, problem.Kind.Severity))
            .Select(kind => (new[] { kind.Key.Name, SeverityText.Format(kind.Key.Severity) }, (long)kind.Sum(count)));
}
