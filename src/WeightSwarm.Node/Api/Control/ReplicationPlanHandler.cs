using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>plan</c> and <c>why</c>: the planner's decisions and their reasons.</summary>
internal sealed class ReplicationPlanHandler(
    SwarmHandle swarm, ModelReportReader reports, Clock clock, WebSeedRegistry origins, PortForwardingAdvice ports)
    : IControlHandler
{
    public IEnumerable<Rpc> Rpcs => [new("Plan", PlanAsync), new("Why", WhyAsync), new("WhatIf", WhatIfAsync)];

    public async Task<PlanReply> PlanAsync(CancellationToken cancellation)
    {
        var (snapshot, releases) = await ReplicaDeletionReplyMapper.ReadAsync(swarm, cancellation);
        if (snapshot is null) throw SwarmHandle.NoNetwork();
        var (plan, reach) = (snapshot.Plan, snapshot.GetReachability(clock.Now));
        var reply = new PlanReply { ViewVersion = (ulong)plan.ViewVersion };
        var unwanted = reach is null ? null : new UnplaceableSliceFinder(reach.View, clock.Now, reach.Connectivity);
        foreach (var range in ReplicationPlanSummariser.Collapse(plan))
        {
            var model = reach?.View.Find(range.Model);
            var line = MapLine(model?.Entry, range);
            if (model is not null && range.Action == ReplicationPlanAction.Blocked)
                UnplacedReplicaExplainer.AddTo(line, model, unwanted!);
            reply.Lines.Add(line);
        }
        reply.Lines.AddRange(ReplicaDeletionReplyMapper.Map(releases, reach?.View).Select(MapLine));
        return reply;
    }

    public async Task<WhyReply> WhyAsync(WhyRequest request, CancellationToken cancellation)
    {
        var id = ModelLookup.Find(await swarm.GetSnapshotAsync(cancellation), request.Model).Entry.ModelId;
        var report = await reports.ReadAsync(id, cancellation);
        // The second lookup fails with the usual error if the model has left the catalogue since the first.
        var model = report?.View.Find(id) ?? ModelLookup.Find(report?.Swarm, id.ToString());
        var reply = new WhyReply
        {
            Model = ModelReplyMapper.MapCatalogued(report!.Swarm, model.Entry),
            Origin = UpstreamStatusMapper.Map(model, report.View.Policy) is { ExtraCopies: > 0 } changed
                ? $"changed: the model {changed.Words}" : origins.Describe(model.Entry),
            NotWatched = report.Untracked ?? "",
        };
        if (report.Untracked is null) reply.Slices.AddRange(PlanExplanationMapper.Map(report.Swarm, model, clock.Now));
        AuditReplyMapper.AddTo(reply, report.Audits, model);
        UnplacedReplicaExplainer.AddTo(report.Reach, model, reply, clock.Now, ports.Text);
        return reply;
    }

    /// <summary>Handles <c>plan --what-if</c>: predicts repairs after losing nodes or changing the target.</summary>
    public async Task<WhatIfReply> WhatIfAsync(WhatIfRequest request, CancellationToken cancellation)
    {
        var question = WhatIfScenario.Parse(request.Question) ?? throw CommandException.Usage(
            "bad-what-if", $"'{request.Question}' is not a supported scenario: use {WhatIfScenario.Forms}");
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        _ = ModelLookup.RequireModels(snapshot);
        // Views are immutable, so the core keeps running during the computation.
        return await Task.Run(
            () => WhatIfReplyMapper.Map(snapshot!.View!, question, request.Seed, clock.Now), cancellation);
    }

    private static V1.PlanLine MapLine(ReleaseInfo release) => new()
    {
        Action = "release",
        Model = release.Model,
        Revision = release.Revision,
        FirstSlice = release.FirstSlice,
        LastSlice = release.LastSlice,
        Bytes = release.Bytes,
        Urgency = "none",
        Reason = $"{release.Reason}: {release.WaitsFor}",
        DueInMs = (long)release.DueInMs,
    };

    private static V1.PlanLine MapLine(CatalogueEntry? entry, PlannedSliceRange range) => new()
    {
        Action = PlanExplanationMapper.Format(range.Action),
        Model = entry?.Model ?? range.Model.ToString(),
        Revision = entry?.Revision ?? "",
        FirstSlice = (uint)range.First,
        LastSlice = (uint)range.Last,
        Bytes = (ulong)range.Bytes,
        Urgency = PlanExplanationMapper.Format(range.Urgency),
        Reason = range.Reason,
        DueInMs = range.Action == ReplicationPlanAction.Wait ? range.DueInMs : -1,
    };
}
