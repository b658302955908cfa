using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Health;

/// <summary>Handles <c>plan</c> and <c>why</c>: the planner's decisions and their reasons.</summary>
public sealed class ReplicationPlanHandler(
    SwarmHandle swarm, ModelReportReader reports, Clock clock, OriginRegistry webSeeds, PortForwardingAdvice ports,
    NodeStore store, ModelLookup lookup, NetworkMembershipService network,
    ModelContentProvider contents) : IControlHandler
{
    private const string NoTaker = "no node will take a copy: ";

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Plan", PlanAsync), new("Why", WhyAsync)];

    internal async Task<PlanReply> PlanAsync(CancellationToken cancellation)
    {
        swarm.Post(new CoreInput.PlanRequested());
        var (snapshot, releases) = await ReleaseReplyMapper.ReadAsync(swarm, cancellation);
        if (snapshot is null) throw SwarmHandle.NoNetwork();
        var (plan, reach) = (snapshot.Plan, snapshot.GetReachability(clock.Now));
        var reply = new PlanReply { ViewVersion = (ulong)plan.ViewVersion };
        var unwanted = reach is null ? null : new UnplaceableSliceFinder(reach.View, clock.Now, reach.Connectivity);
        foreach (var range in ReplicationPlanSummariser.Collapse(plan))
        {
            var model = reach?.View.Find(range.Model);
            var line = MapLine(model?.Entry, range);
            if (model is not null) line.Selection = reach!.View.Labels.GetSelection(model.Entry);
            if (model is not null && range.Action == ReplicationPlanAction.Blocked && range.First < model.Entry.Slices
                && unwanted!.Find(model, range.First) is { } failure)
                line.Reason += $"; {NoTaker}{failure.Text}";
            reply.Lines.Add(line);
        }
        reply.Lines.AddRange(ReleaseReplyMapper.Map(releases, reach?.View).Select(MapLine));
        return reply;
    }

    /// <summary>Explains which of a model's replicas count, and what is being done about the rest.</summary>
    public async Task<WhyReply> WhyAsync(WhyRequest request, CancellationToken cancellation)
    {
        var name = await lookup.FindCataloguedAsync(request.Model, cancellation);
        var entry = name.RequireEntries()[0];
        var report = await reports.ReadAsync(entry.ModelId, cancellation);
        var model = ModelLookup.RequireView(report?.Swarm, entry);
        var reply = new WhyReply
        {
            Model = ModelReplyMapper.MapCatalogued(report!.Swarm, name.Commit!),
            Origin = OriginStatusMapper.Map(model, report.View.Policy) is { ExtraCopies: > 0 } changed
                ? $"changed: the model {changed.Words}" : webSeeds.Describe(model.Entry),
            CommitNotes = { CommitMessages.Explain(report.Reach, model, name.NamedCommits) },
        };
        ModelReplyMapper.AddOthers(reply.Model, name);
        reply.Slices.AddRange(ExplainSlices(report.Swarm, model, clock.Now));
        AuditReplyMapper.AddTo(reply, report.Audits, model);
        ExplainObstacles(report.Reach, model, reply);
        var context = new AdviceContext(network.IsFounder, ports.Text, AdviceContext.Curates(report.Swarm, clock.Now));
        var awaitsHolders = store.Membership.ListRecentlyMoved().Contains(entry.ModelId);
        reply.Verdict = FindVerdict(report.Reach, model, context, awaitsHolders);
        if (ModelArrival.Find(model) is { } arrival
            && (await contents.GetAsync(model.Entry, cancellation)).Content is { } content)
            reply.FilesNotArrived.AddRange(content.Metainfo.Files
                .Where(file => model.Entry.GetSlices(file.FirstPiece, file.Pieces).Any(arrival.Missing.Contains))
                .Select(file => file.Path));
        foreach (var slice in reply.Slices.Where(HasOwnAction))
        {
            slice.OwnReason = slice.Next;
            // Scripts read the action from this sentence.
            slice.Next = $"here: {slice.OwnAction}: {slice.OwnReason}";
        }
        return reply;
    }

    /// <summary>Returns the verdict on a model; null if it meets its target or is not tracked.</summary>
    internal static VerdictInfo? FindVerdict(
        PeerReachability reach, ModelView model, AdviceContext context, bool hasMoved)
    {
        var report = ModelHealthReport.Compute(reach.WithView(reach.View with { Models = [model] }));
        if (report.Models is not [var health]) return null;
        var verdicts = new ModelVerdictEvaluator(reach, context, _ => hasMoved);
        var verdict = verdicts.AddShortfall(verdicts.Decide(model, health));
        if (verdict.Condition == ModelCondition.AtTarget) return null;
        return ModelVerdictMapper.Map(verdict, withChoices: false);
    }

    private static V1.PlanLine MapLine(ReleaseInfo release) => new()
    {
        Action = "release",
        Model = release.Model,
        Revision = release.Revision,
        Selection = release.Selection,
        FirstSlice = release.FirstSlice,
        LastSlice = release.LastSlice,
        Bytes = release.Bytes,
        Urgency = "none",
        Reason = $"{release.Reason}: {release.WaitsFor}",
        DueInMs = (long)release.DueInMs,
    };

    private static V1.PlanLine MapLine(CatalogueEntry? entry, PlannedSliceRange range) => new()
    {
        Action = range.Action.ToName(),
        Model = entry?.Model ?? range.Model.ToString(),
        Revision = entry?.Revision ?? "",
        FirstSlice = (uint)range.First,
        LastSlice = (uint)range.Last,
        Bytes = (ulong)range.Bytes,
        Urgency = Format(range.Urgency),
        Reason = range.Reason,
        DueInMs = range.Action == ReplicationPlanAction.Wait ? range.DueInMs : -1,
    };

    /// <summary>Explains every slice of a model in the snapshot's catalogue.</summary>
    private static IEnumerable<WhySlice> ExplainSlices(
        SwarmSnapshot snapshot, ModelView model, Instant now)
    {
        var (id, counter) = (model.Entry.ModelId, new SliceReplicaCounter(snapshot.View!, now));
        var steps = snapshot.Plan.Steps.Where(step => step.Model == id).ToLookup(step => step.Slice);
        for (var slice = 0; slice < model.Entry.Slices; slice++)
        {
            var count = counter.Explain(model, slice);
            var isHeld = snapshot.Held.GetValueOrDefault(id)?.Contains(slice) == true;
            var isUnchecked = snapshot.View!.IsUnchecked(id, slice);
            var checker = count.IsLost ? snapshot.View.FindChecker(id)?.ToString() : null;
            var (ownAction, next) = isUnchecked ? ("check", "the data on this node's disk counts once it has been read")
                : checker is not null ? ("", $"node {checker[..12]} is checking its disks, and may have this part")
                : DescribeNextStep(steps[slice].FirstOrDefault(), isHeld, count);
            yield return new WhySlice
            {
                Slice = (uint)slice,
                Durable = (uint)count.Durable,
                Recent = (uint)count.Recent,
                Online = (uint)count.Online,
                Claims = (uint)count.Claims,
                Need = (uint)count.Need,
                OwnAction = ownAction,
                Next = next,
                Copies =
                {
                    count.Copies.Select(copy => new WhyCopy
                    {
                        NodeId = copy.Node.ToString(),
                        NodeName = snapshot.GetName(copy.Node),
                        Counted = copy.Counted,
                        Claim = !model.Holders.Any(h => h.Node == copy.Node && h.Verified.Contains(slice)),
                        Reason = StripVerdict(copy.Reason),
                    }),
                },
            };
        }
    }

    /// <summary>Removes a reason's "counted:" or "not counted:" prefix; the reply has its own field for it.</summary>
    private static string StripVerdict(string reason)
    {
        foreach (var verdict in new[] { "not counted: ", "counted: " })
            if (reason.StartsWith(verdict, StringComparison.Ordinal))
                return reason[verdict.Length..];
        return reason;
    }

    private static string Format(RepairUrgency urgency) => urgency == RepairUrgency.None ? "none" : $"U{(int)urgency}";

    private static bool HasOwnAction(WhySlice slice) => slice.OwnAction.Length > 0;

    private static (string OwnAction, string Text) DescribeNextStep(
        ReplicationPlanStep? step, bool isHeld, SliceReplicaCount count)
    {
        // A node that already holds the slice has nothing to do.
        var hasNothingToDo = step?.Action == ReplicationPlanAction.Keep
            || (step?.Action == ReplicationPlanAction.Blocked && isHeld);
        return step is null || hasNothingToDo ? ("", DescribeNeed(count)) : (step.Action.ToName(), step.Reason);
    }

    private static string DescribeNeed(SliceReplicaCount count)
    {
        if (count.Need == 0 && count.Claims == 0)
            return count.Durable >= count.Target ? "nothing to do: all copies exist"
                : "wait: the offline copies may still come back";
        return count.Need == 0 ? $"{count.Claims} being fetched"
            : $"{Plural.Format(count.Need, "more copy", "more copies")} needed; each other node decides whether to " +
                "make one";
    }

    /// <summary>Says if no node will store a needed replica, or if a holder cannot be reached.</summary>
    private void ExplainObstacles(PeerReachability reach, ModelView model, WhyReply reply)
    {
        var unwanted = new UnplaceableSliceFinder(reach.View, clock.Now, reach.Connectivity);
        var unreachable = reach.Check(model).Holders.Where(h => h.Reason != UnreachableReason.DiskMissing)
            .ToDictionary(h => h.Node.ToString(), h => h.Reason);
        foreach (var slice in reply.Slices)
        {
            var failure = unwanted.Find(model, (int)slice.Slice);
            if (failure is not null)
                slice.Next = HasOwnAction(slice) ? $"{slice.Next}; {NoTaker}{failure.Text}" : NoTaker + failure.Text;
            var copies = slice.Copies.Where(copy => !copy.Claim).ToList();
            // The planner still counts a copy as online for some minutes after its node has gone.
            slice.Online = (uint)model.Holders.Count(holder => reach.Serves(holder, (int)slice.Slice)
                && copies.Exists(copy => copy.Counted && copy.NodeId == holder.Node.ToString()));
            var lacksPath = false;
            foreach (var copy in copies)
            {
                // The reason of a holder that is away already says so.
                if (!unreachable.TryGetValue(copy.NodeId, out var why)) continue;
                if (why is not (UnreachableReason.NoPath or UnreachableReason.CutOff)) continue;
                lacksPath |= why == UnreachableReason.NoPath;
                copy.Reason += "; cannot be reached from this node" + (why == UnreachableReason.NoPath
                    ? ": both nodes have closed ports, and no other node connects them"
                    : ", which is not connected to any other node");
            }
            var isUnrestorable = copies.Count > 0 && copies.TrueForAll(copy => unreachable.ContainsKey(copy.NodeId));
            if (isUnrestorable) slice.Next += "; no copy can be reached, so this node cannot restore this part";
            if ((isUnrestorable && lacksPath) || failure is { LacksPath: true })
                slice.Next += $". {UnreachableHolderDiagnostics.GetRemedy(reach, ports.Text)}";
        }
    }
}
