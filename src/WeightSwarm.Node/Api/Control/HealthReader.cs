using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Core.Replication.Planning.Selection;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Durability;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;
using ModelHealth = WeightSwarm.Core.Replication.Planning.Counting.ModelHealth;

namespace WeightSwarm.Node.Api.Control;

/// <summary>
/// Handles <c>health</c>: each model's replica count, its probability of loss within a year, and the basis for both.
/// </summary>
internal sealed class HealthReader(
    SwarmInbox inbox, Clock clock, DaemonFacts daemon, NodeStore store, DrillStore drills, HubJobs jobs)
{
    private const string Basis =
        "counted: the holder has hashed every piece and signed that it holds them, and no audit by this node " +
        "contradicts that; verified: counted copies that are this node's own or recently passed an audit of random " +
        "samples by a node in another failure domain; claimed: the other counted copies";
    private const string NoEstimate =
        "not estimated: this network uses --pace drill, and repairs that take seconds say nothing about a year";

    public Task<HealthReply> ReadAsync(HealthRequest request, CancellationToken cancellation)
    {
        var lastDrills = drills.Latest().ToDictionary(d => d.Model);
        var lifetime = LifetimeEstimate.Of(store.Lifetimes.Load(daemon.StartedMs, clock.Now.UnixMs));
        return inbox.AskNetworkAsync(core =>
        {
            var only = request.Model.Length > 0 ? FindCatalogued(core, request.Model) : (Hash256?)null;
            var reply = core.View is { } view ? Read(core, view, only, lifetime, lastDrills)
                : new HealthReply { Basis = Basis };
            if (only is null) reply.ModelsUnlisted = (uint)ModelLookup.ListUnlisted(core, store).Count();
            return reply;
        }, cancellation);
    }

    private Hash256 FindCatalogued(SwarmCore core, string name)
    {
        var entry = ModelLookup.FindEntry(core, store, name);
        var state = Listing.Find(core, entry.ModelId).State;
        return state == ListingState.Catalogued ? entry.ModelId : throw new ControlException(
            ControlExit.NotFound, "no-such-model",
            $"{entry.Model} is not in the catalogue ({ModelReplies.FormatState(state)}), so its copies are neither "
                + $"tracked nor repaired; `weightswarm show {ShellText.Word(name)}` shows what this node has of it");
    }

    private HealthReply Read(
        SwarmCore core, SwarmView view, Hash256? only, LifetimeEstimate lifetime,
        Dictionary<Hash256, RestoreDrillRecord> lastDrills)
    {
        var now = clock.Now;
        var isEstimated = view.Policy.Pace == Pace.Real;
        var reply = new HealthReply
        {
            Basis = Basis,
            Lifetime = isEstimated ? Of(lifetime) : new LifetimeInfo { Words = NoEstimate },
            WatchedByOthers = view.WatchesAll ? 0 : (uint)view.Models.Count(m => !m.IsWatched && IsAsked(m)),
            CutOff = !core.Peers.Any() && view.Nodes.Keys.Any(node => node != view.Self),
        };
        var models = view.Models.ToDictionary(m => m.Entry.ModelId);
        var verified = core.AuditFreshness?.Fewest(view.Watched.Where(IsAsked));
        var unwanted = new Unwanted(view, now);
        var needed = new NeededReplies(
            core, jobs.Fetching, now, view.Watched.Where(IsAsked).Select(model => model.Entry.Facts?.Related));
        var next = new NextCopies(view, now);
        var loss = isEstimated ? new LossEstimate(view, now, lifetime.Days) : null;
        foreach (var health in HealthReport.Of(view, now).Models)
        {
            var model = models[health.Entry.ModelId];
            if (!IsAsked(model)) continue;
            var info = Of(health);
            info.Verified = (uint)(verified?.GetValueOrDefault(health.Entry.ModelId) ?? 0);
            info.Origin = OriginReplies.Of(model, view.Policy);
            info.WantedByNobody = unwanted.WhyNobody(model) ?? "";
            info.HasSpareNode = health.Entry.Slices > 0 && unwanted.HasTaker(model, health.WorstSlice);
            if (health.Risk != Risk.Safe && info.WantedByNobody.Length == 0 && next.Of(model) is { } copy)
                info.NextCopy = Of(copy, now);
            info.Needed.AddRange(needed.Of(model.Entry.Facts?.Related));
            if (loss is not null) info.LossWithinAYear = loss.Of(model);
            info.LastDrill =
                lastDrills.TryGetValue(health.Entry.ModelId, out var drill) ? DrillReplies.Of(drill) : null;
            reply.Models.Add(info);
        }
        return reply;

        bool IsAsked(ModelView model) => only is null || model.Entry.ModelId == only;
    }

    private static V1.ModelHealth Of(ModelHealth health) => new()
    {
        Name = health.Entry.Model,
        Revision = health.Entry.Revision,
        InfoHashV2 = health.Entry.ModelId.ToString(),
        Bytes = (ulong)health.Entry.Bytes,
        Slices = (uint)health.Entry.Slices,
        TargetCopies = (uint)health.Target,
        Counted = (uint)health.Counted,
        Fetching = (uint)health.Fetching,
        Online = (uint)health.Online,
        Risk = HealthReport.Word(health.Risk),
        SlicesBelowTarget = (uint)health.SlicesBelowTarget,
        Missing = FactsReplies.MissingOf(health.Entry),
        Extent = ModelReplies.FormatExtent(health.Entry),
    };

    private static NextCopyInfo Of(NextCopy copy, Instant now) => new()
    {
        Bytes = (ulong)copy.Bytes,
        BytesDone = (ulong)copy.BytesDone,
        BeginsMs = copy.BeginsInMs > 0 ? (ulong)(now.UnixMs + copy.BeginsInMs) : 0,
        ExpectedMs = copy.EndsInMs is { } ends ? (ulong)(now.UnixMs + ends) : 0,
        WaitsFor = copy.WaitsFor,
    };

    private static LifetimeInfo Of(LifetimeEstimate lifetime) => new()
    {
        Days = lifetime.Days,
        Measured = lifetime.IsMeasured,
        Nodes = (uint)lifetime.Record.Nodes,
        Departed = (uint)lifetime.Record.Departed,
        ObservedDays = lifetime.Record.Days,
        Words = lifetime.Words(),
    };
}
