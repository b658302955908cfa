using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Allocation;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// The daemon's policy: every node runs Core's <see cref="ReplicationPlanner"/>, and trims as
/// <see cref="DaemonReleases"/> decides. This class only chooses which passes are worth computing. A node plans for the
/// models whose <see cref="PlacementOrder"/> it is near the front of, when its plan or their deficits call for it.
/// </summary>
internal sealed class DaemonPolicy : RepairPolicy
{
    /// <summary>Maximum number of nodes that plan for a model. Later ones would wait more than an hour.</summary>
    private const int MaxFront = 64;

    /// <summary>Number of idle nodes that plan for a model, beyond the number of replicas needed.</summary>
    private const int SpareCandidates = 2;

    private readonly ChurnViews _views;
    private readonly DaemonReleases _releases;
    private readonly SliceState[] _slices;
    private readonly ModelState[] _models;
    private readonly List<NodeState> _nodes = [];
    private readonly Dictionary<NodeId, ChurnNode> _byId = [];

    private record struct SliceState(int Need, RepairUrgency Urgency, long SinceMs, long? UnclaimedSinceMs);

    private sealed class ModelState
    {
        /// <summary>Number of slices that need a replica and have a source.</summary>
        public int Deficits { get; set; }
        public bool HasWorsened { get; set; }
        public long NextReviewMs { get; set; } = long.MaxValue;
        public List<int> Front { get; set; } = [];
    }

    private sealed class NodeState
    {
        public ReplicationPlanner Planner { get; set; } = new();
        /// <summary>The models for which this node ranks near the front, and therefore plans.</summary>
        public SortedSet<int> Near { get; } = [];
        /// <summary>The models of which it may hold only a part.</summary>
        public SortedSet<int> Partial { get; } = [];
        /// <summary>Number of its fetches after its last pass.</summary>
        public int Batch { get; set; }
    }

    public DaemonPolicy(ChurnWorld world) : base(world)
    {
        _views = new ChurnViews(world);
        _releases = new DaemonReleases(world, _views);
        _slices = new SliceState[world.Slices.Length];
        _models = [.. world.Catalogue.Models.Select(_ => new ModelState())];
    }

    public override string Name => "ours";

    /// <summary>Whether the replicas start out placed in groups, as older daemons leave them.</summary>
    public bool StartsScattered { get; init; }

    public override void Fill()
    {
        if (StartsScattered) base.Fill();
        else ChurnPlacement.FillByModel(World);
        foreach (var node in World.Nodes)
            GetState(node).Partial.UnionWith(node.Held.Select(slice => World.Slices[slice].Model.Number));
    }

    public override void OnSliceChanged(int number)
    {
        var slice = World.Slices[number];
        _views.OnSliceChanged(number, slice);
        _releases.OnSliceChanged(number);
        ref var state = ref _slices[number];
        // Most changes are a holder's nightly absence.
        if (state.Need == 0 && slice.Durable >= Target && slice.Online >= 2
            && slice.Recent - slice.InCorrelatedFailure > Target / 2 + 1)
            return;
        var tally = GetTally(number);
        var need = tally.Sources == 0 || slice.IsLost ? 0 : tally.Need;
        var model = _models[slice.Model.Number];
        model.Deficits += Math.Sign(need) - Math.Sign(state.Need);
        var isNew = need > 0 && (state.Need == 0 || tally.Urgency != state.Urgency);
        var isUnclaimed = need > 0 && tally is { Urgency: RepairUrgency.LastCopy, Counts.Claims: 0 };
        model.HasWorsened |= isNew || need > state.Need;
        if (model.HasWorsened || (model.Deficits == 0 && state.Need > 0)) ReviewAt(slice.Model.Number, World.NowMs);
        state = new SliceState(need, tally.Urgency, isNew ? World.NowMs : state.SinceMs,
            isUnclaimed ? state.UnclaimedSinceMs ?? World.NowMs : null);
    }

    public override void OnNodeOnline(ChurnNode node, bool isNew)
    {
        var state = GetState(node);
        state.Planner = new ReplicationPlanner();
        if (state.Near.Count + state.Partial.Count > 0) Wake(node, World.NowMs + World.Timings.StartupQuietMs);
    }

    public override void OnNodeOffline(ChurnNode node) => ReviewModelsOf(node);

    public override void OnFetchEnded(Transfer transfer)
    {
        var node = World.Nodes[transfer.Fetcher];
        var state = GetState(node);
        if (transfer.Percent >= 100) _views.OnFulfilled(transfer);
        if (transfer is { Percent: >= 100, Urgency: RepairUrgency.PoorSpread }) World.Figures.Consolidated++;
        state.Partial.Add(World.Slices[transfer.Slice].Model.Number);
        if (node.Fetching.Count <= state.Batch / 2) Wake(node, World.NowMs);
    }

    // Failure domains are not simulated, so only a fetch that completes a copy has the lowest urgency.
    public override bool IsStillWanted(Transfer transfer) =>
        transfer.Urgency == RepairUrgency.PoorSpread || base.IsStillWanted(transfer);

    public override void OnCircuitBreakerChanged()
    {
        foreach (var node in World.Nodes.Where(node => node.On)) Wake(node, World.NowMs);
    }

    public override void OnDay()
    {
        _releases.OnDay();
        // Changes to other nodes' copies may mean that a partial holder should now complete its copy.
        foreach (var node in World.Nodes.Where(node => node.On && GetState(node).Partial.Count > 0))
            Wake(node, World.NowMs);
    }

    public override void OnEvent(ScheduledEvent scheduled)
    {
        if (scheduled.Kind == ChurnEventKind.Pass) RunPass(World.Nodes[scheduled.Subject]);
        else if (scheduled.Kind == ChurnEventKind.Evaluate) Review(World.Catalogue.Models[scheduled.Subject]);
        else _releases.OnEvent(scheduled);
    }

    private NodeState GetState(ChurnNode node)
    {
        while (_nodes.Count <= node.Number)
        {
            _byId[World.Nodes[_nodes.Count].Id] = World.Nodes[_nodes.Count];
            _nodes.Add(new NodeState());
        }
        return _nodes[node.Number];
    }

    private void ReviewModelsOf(ChurnNode node)
    {
        foreach (var model in GetState(node).Near)
        {
            _models[model].HasWorsened = true;
            ReviewAt(model, World.NowMs);
        }
    }

    private void ReviewAt(int model, long ms)
    {
        if (ms >= _models[model].NextReviewMs) return;
        _models[model].NextReviewMs = ms;
        World.Schedule(ms, ChurnEventKind.Evaluate, model);
    }

    /// <summary>
    /// Updates which nodes plan for a model. Wakes those that are new, or all if the model's deficits have worsened.
    /// </summary>
    private void Review(ChurnModel model)
    {
        var state = _models[model.Number];
        if (state.NextReviewMs != World.NowMs) return;
        var before = state.Front;
        (state.NextReviewMs, state.Front) = (long.MaxValue, state.Deficits == 0 ? [] : FindFront(model));
        foreach (var node in before) _nodes[node].Near.Remove(model.Number);
        var deficits = model.SliceNumbers.Select(slice => _slices[slice]).Where(slice => slice.Need > 0).ToList();
        var isLastCopy = deficits.Exists(slice => slice.Urgency == RepairUrgency.LastCopy);
        foreach (var node in state.Front.Select(number => World.Nodes[number]))
        {
            GetState(node).Near.Add(model.Number);
            if (!state.HasWorsened && before.Contains(node.Number)) continue;
            if (isLastCopy) WakeAt(node, GetEarliestPassMs(node));
            else Wake(node, World.NowMs);
        }
        state.HasWorsened = false;
        if (state.Deficits == 0) return;
        var isUnderWay = model.SliceNumbers.Any(slice => World.Slices[slice].Claims.Count > 0);
        var canWait = isUnderWay && deficits.TrueForAll(d => d.Urgency > RepairUrgency.FewCopies);
        ReviewAt(model.Number, World.NowMs + (canWait ? 6 * ChurnSettings.Hour : 20 * ChurnSettings.Minute));
    }

    private List<int> FindFront(ChurnModel model)
    {
        GetState(World.Nodes[^1]);
        var table = new PlannerNodeTable(_views.Build(default, [model]), World.Now);
        var order = new PlacementOrder(table, model.Entry);
        var idle = model.SliceNumbers.Max(slice => _slices[slice].Need) + SpareCandidates;
        List<int> front = [];
        foreach (var index in Enumerable.Range(0, table.Count)
            .Where(index => table.FreeBytes[index] >= ChurnSettings.SliceBytes).OrderBy(order.GetKey))
        {
            var (node, held) = (_byId[table.Ids[index]], order.Progress.GetValueOrDefault(index).Slices);
            if (held == model.Slices) continue;
            front.Add(node.Number);
            if ((held == 0 && node.Fetching.Count == 0 && --idle == 0) || front.Count == MaxFront) break;
        }
        return front;
    }

    private void RunPass(ChurnNode node)
    {
        if (node.NextPassMs != World.NowMs) return;
        (node.NextPassMs, node.LastPassMs) = (long.MaxValue, World.NowMs);
        if (!node.On) return;
        var state = GetState(node);
        state.Partial.RemoveWhere(number => World.Catalogue.Models[number] is var model
            && GetHeld(_views.GetHolders(model), node).Count is var held && (held == 0 || held == model.Slices));
        var models = state.Near.Concat(node.Fetching.Count == 0 ? state.Partial
            : node.Fetching.Select(fetch => World.Slices[fetch.Slice].Model.Number)).Distinct().ToList();
        if (models.Count == 0) return;
        var view = _views.Build(node.Id, models.Select(number => World.Catalogue.Models[number]));
        var plan = state.Planner.Plan(view, GetSituation(node, view), World.Now);
        foreach (var step in plan.Steps.Where(step => step.Action == ReplicationPlanAction.Take)) Take(node, step);
        state.Batch = node.Fetching.Count;
        if (node.FreeBytes < ChurnSettings.SliceBytes && plan.Steps.Any(s => s.Action == ReplicationPlanAction.Take))
            ReviewModelsOf(node);
        ScheduleNextPass(node, plan);
    }

    private void ScheduleNextPass(ChurnNode node, ReplicationPlan plan)
    {
        if (World.NowMs - node.OnSinceMs < World.Timings.StartupQuietMs)
            Wake(node, node.OnSinceMs + World.Timings.StartupQuietMs);
        if (plan.ConsolidationDueMs is { } dueMs) Wake(node, Math.Max(dueMs, World.NowMs));
        foreach (var step in plan.Steps)
        {
            if (step.Action != ReplicationPlanAction.Wait) continue;
            // A wait of exactly one pass has no due time: it ends with a fetch, the outage or a reservation.
            if (step.DueInMs == World.Timings.PlanMs) Wake(node, World.NowMs + ChurnSettings.Hour);
            else if (step.Urgency > RepairUrgency.FewCopies) Wake(node, World.NowMs + step.DueInMs);
            else WakeAt(node, World.NowMs + Math.Max(step.DueInMs, World.Timings.LastCopy.StepMs / 2));
        }
    }

    private void Take(ChurnNode node, ReplicationPlanStep step)
    {
        var number = World.Catalogue.GetModel(step.Model).FirstSlice + step.Slice;
        if (_slices[number].UnclaimedSinceMs is { } since) World.Figures.ClaimDelays0.Add(World.NowMs - since);
        World.Transfers.Fetch(node, number, step.Score, step.Urgency, _slices[number].SinceMs);
    }

    private static SliceSet GetHeld(ImmutableArray<ModelSlicesOnNode> holders, ChurnNode node) =>
        holders.FirstOrDefault(holder => holder.Node == node.Id)?.Verified ?? SliceSet.Empty;

    private LocalPlannerInput GetSituation(ChurnNode node, SwarmView view) => new()
    {
        FreeBytes = node.FreeBytes,
        Fetching = node.Fetching.GroupBy(fetch => World.Slices[fetch.Slice].Model).ToImmutableSortedDictionary(
            fetches => fetches.Key.Entry.ModelId,
            fetches => SliceSet.Create(fetches.Select(fetch => fetch.Slice - fetches.Key.FirstSlice))),
        Held = view.Models.ToImmutableSortedDictionary(
            model => model.Entry.ModelId, model => GetHeld(model.Holders, node)),
        InStartupQuiet = World.NowMs - node.OnSinceMs < World.Timings.StartupQuietMs,
        CircuitBreakerOpen = World.IsCircuitBreakerOpen,
    };
}
