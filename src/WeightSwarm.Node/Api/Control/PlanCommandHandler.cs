using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>plan</c> and <c>why</c>: the planner's decisions and their reasons.</summary>
internal sealed class PlanCommandHandler(
    SwarmCoreWorkQueue inbox, Clock clock, DownloadOriginTracker origins, PortForwardingAdvice ports)
{
    public Task<PlanReply> PlanAsync(PlanRequest request, CancellationToken cancellation) =>
        inbox.QueryNetworkAsync(core =>
    {
        var reply = new PlanReply { ViewVersion = (ulong)core.Plan.ViewVersion };
        reply.Lines.AddRange(ReplicationPlanSummariser.Collapse(core.Plan).Select(range => MapLine(core, range)));
        ReplicaPlacementFailureNotes.AddTo(core, reply, clock.Now);
        reply.Lines.AddRange(ReplicaDeletionReplyMapper.Map(core).Select(MapLine));
        return reply;
    }, cancellation);

    public Task<WhyReply> WhyAsync(WhyRequest request, CancellationToken cancellation) =>
        inbox.QueryNetworkAsync(core =>
    {
        var view = ModelLookup.Find(core, request.Model);
        var reply = new WhyReply
        {
            Model = ModelReplyMapper.Map(core, view.Entry),
            Origin = DownloadOriginMapper.Map(view, core.View!.Policy) is { ExtraCopies: > 0 } changed
                ? $"changed: the model {changed.Words}" : origins.Describe(view.Entry),
            NotWatched = core.ExplainUntracked(view.Entry.ModelId) ?? "",
        };
        for (var slice = 0; slice < view.Entry.Slices && reply.NotWatched.Length == 0; slice++)
            reply.Slices.Add(PlanExplanationMapper.Map(core, view, slice, clock.Now));
        AuditReplyMapper.AddTo(reply, core, view);
        ReplicaPlacementFailureNotes.AddTo(core, view, reply, clock.Now, ports.Text);
        return reply;
    }, cancellation);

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

    private static V1.PlanLine MapLine(SwarmCore core, PlannedSliceRange range)
    {
        var entry = core.View?.Find(range.Model)?.Entry;
        return new V1.PlanLine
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
}
