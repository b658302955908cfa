using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Ranking;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Simulation.Churn;

/// <summary>An under-replicated slice and the leading candidates to fetch it.</summary>
internal sealed class OpenDeficit
{
    public required SliceReplicaTally Tally { get; set; }
    public List<int> Order { get; } = [];
    /// <summary>Number of those candidates that may open a claim.</summary>
    public int AbleCount { get; set; }
    /// <summary>When each candidate first saw the deficit.</summary>
    public Dictionary<int, SliceFetchWaitState> Memory { get; } = [];
    /// <summary>How far the rendezvous order has been scanned for candidates.</summary>
    public int Scanned { get; set; }
    /// <summary>Since when the slice has had this urgency and a source; null while it has no source.</summary>
    public long? SinceMs { get; set; }
    /// <summary>Since when the slice has been an unclaimed last replica with a source.</summary>
    public long? UnclaimedSinceMs { get; set; }
}

/// <summary>
/// The policy of daemons that rank nodes separately for each group of slices, for comparison. It is built from Core's
/// rules: <see cref="RendezvousHashing"/> for ranking, and <see cref="SliceFetchScheduler"/> and
/// <see cref="ConcurrentFetchLimiter"/> for who fetches when. For models of one slice it is the daemon's policy.
/// </summary>
internal sealed class GroupPolicy : RepairPolicy
{
    /// <summary>Maximum number of candidates per deficit. Lower-ranked nodes would wait more than an hour.</summary>
    private const int MaxCandidates = 64;

    /// <summary>Number of candidates with claim budget left to keep, beyond the number of replicas needed.</summary>
    private const int SpareCandidates = 4;

    private readonly SortedDictionary<int, OpenDeficit> _open = [];
    private readonly RendezvousOrderCache _orders;
    private readonly GroupReleases _releases;
    private readonly LocalPlannerInput _situation = new()
    {
        FreeBytes = 0,
        Fetching = ImmutableSortedDictionary<Hash256, SliceSet>.Empty,
        Held = ImmutableSortedDictionary<Hash256, SliceSet>.Empty,
    };

    public GroupPolicy(ChurnWorld world) : base(world) =>
        (_releases, _orders) = (new GroupReleases(world), new RendezvousOrderCache(world));

    public override string Name => "groups";

    /// <summary>The open deficits, by slice.</summary>
    public IReadOnlyDictionary<int, OpenDeficit> Open => _open;

    public override void OnSliceChanged(int slice)
    {
        _releases.OnSliceChanged(slice);
        var tally = GetTally(slice);
        var known = World.Slices[slice].Open;
        if (tally.Need == 0 || World.Slices[slice].IsLost)
        {
            if (known is not null) Close(slice, known);
            return;
        }
        var isNew = known is null;
        known ??= World.Slices[slice].Open = _open[slice] = new OpenDeficit { Tally = tally };
        UpdateUnclaimedSince(known, tally);
        if (!isNew && IsSame(known.Tally, tally))
        {
            known.Tally = tally;
            return;
        }
        UpdateTally(known, tally);
        Rank(slice, known);
    }

    private void UpdateUnclaimedSince(OpenDeficit deficit, SliceReplicaTally tally)
    {
        var waits = tally is { Urgency: RepairUrgency.LastCopy, Counts.Claims: 0, Sources: > 0 };
        deficit.UnclaimedSinceMs = waits ? deficit.UnclaimedSinceMs ?? World.NowMs : null;
    }

    private static bool IsSame(SliceReplicaTally a, SliceReplicaTally b) =>
        (a.Need, a.Urgency, a.Sources > 0) == (b.Need, b.Urgency, b.Sources > 0);

    private void UpdateTally(OpenDeficit deficit, SliceReplicaTally tally)
    {
        var urgencyChanged = deficit.SinceMs is null || tally.Urgency != deficit.Tally.Urgency;
        deficit.SinceMs = tally.Sources == 0 ? null : urgencyChanged ? World.NowMs : deficit.SinceMs;
        deficit.Tally = tally;
    }

    private void Close(int slice, OpenDeficit deficit)
    {
        ClearCandidates(slice, deficit);
        _open.Remove(slice);
        World.Slices[slice].Open = null;
    }

    private void ClearCandidates(int slice, OpenDeficit deficit)
    {
        foreach (var node in deficit.Order) World.Nodes[node].NearDeficits.Remove(slice);
        deficit.Order.Clear();
        deficit.AbleCount = 0;
    }

    /// <summary>Rebuilds a deficit's candidate list. Each candidate evaluates it in its next pass.</summary>
    private void Rank(int number, OpenDeficit deficit)
    {
        ClearCandidates(number, deficit);
        deficit.Scanned = 0;
        Extend(number, deficit);
    }

    /// <summary>Adds candidates in rendezvous order until enough of them may open a claim.</summary>
    private void Extend(int number, OpenDeficit deficit)
    {
        if (deficit.AbleCount >= deficit.Tally.Need + SpareCandidates || deficit.Order.Count >= MaxCandidates) return;
        var order = _orders.GetOrder(number);
        while (deficit.AbleCount < deficit.Tally.Need + SpareCandidates && deficit.Scanned < order.Length &&
            deficit.Order.Count < MaxCandidates)
        {
            var node = World.Nodes[order[deficit.Scanned++]];
            if (!IsEligible(node, number) || !node.NearDeficits.TryAdd(number, World.NowMs)) continue;
            deficit.Order.Add(node.Number);
            if (!MayClaim(node, deficit)) continue;
            deficit.AbleCount++;
            if (deficit.Tally.Urgency == RepairUrgency.LastCopy) WakeAt(node, GetEarliestPassMs(node));
            else Wake(node, World.NowMs);
        }
    }

    private static bool MayClaim(ChurnNode node, OpenDeficit deficit) =>
        !(deficit.Tally.Urgency == RepairUrgency.LastCopy ? node.IsFull : node.IsBusy);

    /// <summary>Updates whether a node may open another claim, and tops up the candidates of its deficits.</summary>
    private void UpdateBusy(ChurnNode node)
    {
        var busy = IsAtClaimLimit(node, RepairUrgency.BelowTarget);
        var full = IsAtClaimLimit(node, RepairUrgency.LastCopy);
        if ((busy, full) == (node.IsBusy, node.IsFull)) return;
        var before = node.NearDeficits.Keys.Select(slice => (Slice: slice, May: MayClaim(node, _open[slice]))).ToList();
        (node.IsBusy, node.IsFull) = (busy, full);
        foreach (var (slice, may) in before)
        {
            if (MayClaim(node, _open[slice]) == may) continue;
            _open[slice].AbleCount += may ? -1 : 1;
            Extend(slice, _open[slice]);
        }
    }

    private bool IsAtClaimLimit(ChurnNode node, RepairUrgency urgency) =>
        node.Fetching.Count > 0 && !CreateBudget(node).TryOpen(ChurnSettings.SliceBytes, urgency);

    public bool IsEligible(ChurnNode node, int number) =>
        node.IsPresent && node.PublishedFreeBytes >= ChurnSettings.SliceBytes &&
        !World.Slices[number].Holders.Contains(node.Number) &&
        !World.Slices[number].Claims.Exists(c => c.Fetcher == node.Number);

    public override void OnNodeOnline(ChurnNode node, bool isNew)
    {
        UpdateBusy(node);
        foreach (var (slice, deficit) in _open.ToList())
            if (deficit.Order.Count == 0 || GetScore(node, slice) < GetScore(World.Nodes[deficit.Order[^1]], slice))
                Rank(slice, deficit);
    }

    public override void OnNodeOffline(ChurnNode node)
    {
        foreach (var slice in node.NearDeficits.Keys.Order().ToList()) Rank(slice, _open[slice]);
    }

    private ulong GetScore(ChurnNode node, int slice) => RendezvousHashing.ComputeScore(
        World.Catalogue.GetOrderDigest(slice), node.Digest, RendezvousHashing.GetWeight(node.PublishedFreeBytes));

    public override void OnFetchEnded(Transfer transfer)
    {
        UpdateBusy(World.Nodes[transfer.Fetcher]);
        Wake(World.Nodes[transfer.Fetcher], World.NowMs);
    }

    public override void OnCircuitBreakerChanged()
    {
        foreach (var node in World.Nodes.Where(n => !n.Dead))
        {
            UpdateBusy(node);
            foreach (var slice in node.NearDeficits.Keys.ToList()) node.NearDeficits[slice] = World.NowMs;
            Wake(node, World.NowMs);
        }
    }

    public override void OnEvent(ScheduledEvent scheduled)
    {
        if (scheduled.Kind == ChurnEventKind.Pass) RunPass(World.Nodes[scheduled.Subject]);
        else _releases.OnEvent(scheduled);
    }

    private void RunPass(ChurnNode node)
    {
        if (node.NextPassMs != World.NowMs) return;
        (node.NextPassMs, node.LastPassMs) = (long.MaxValue, World.NowMs);
        if (!node.On || node.NearDeficits.Count == 0 || node.IsFull) return;
        var deficits = node.NearDeficits.Where(n => n.Value <= World.NowMs && MayClaim(node, _open[n.Key]))
            .Select(n => CreateDeficit(node, n.Key)).ToList();
        var loop = CreateLoop(node, deficits);
        var steps = loop.Decide(deficits);
        Remember(node, deficits, loop);
        for (var i = 0; i < steps.Count; i++)
        {
            var number = GetSliceNumber(deficits[i]);
            if (steps[i].Action == ReplicationPlanAction.Take) StartFetch(node, deficits[i]);
            else if (node.NearDeficits.ContainsKey(number))
                node.NearDeficits[number] = GetReevaluationMs(steps[i]);
        }
        if (node.NearDeficits.Count == 0 || node.IsFull) return;
        var next = ReplicationPlanExpiry.GetNextPassMs(
            CreateEmptyView(node), new ReplicationPlan(0, [.. steps]), World.Now);
        if (next < World.NowMs + World.Timings.PlanMs) WakeAt(node, next);
        if (GetNextEvaluationMs(node) is { } evaluationMs) Wake(node, evaluationMs);
    }

    private long? GetNextEvaluationMs(ChurnNode node) =>
        node.NearDeficits.Where(n => MayClaim(node, _open[n.Key])).Select(n => (long?)n.Value).Min();

    /// <summary>
    /// Deficits held back by the circuit breaker are re-evaluated when it closes, since nothing would change before.
    /// </summary>
    private long GetReevaluationMs(ReplicationPlanStep step) =>
        World.IsCircuitBreakerOpen && step.Urgency > RepairUrgency.FewCopies ? long.MaxValue
        : World.NowMs + (step.Action == ReplicationPlanAction.Wait ? step.DueInMs : ChurnSettings.Hour);

    private void Remember(ChurnNode node, List<ReplicaDeficit> deficits, SliceFetchScheduler loop)
    {
        foreach (var deficit in deficits)
            if (loop.StillWaiting.TryGetValue((deficit.Model.ModelId, deficit.Slice), out var seen))
                _open[GetSliceNumber(deficit)].Memory[node.Number] = seen;
            else _open[GetSliceNumber(deficit)].Memory.Remove(node.Number);
    }

    private void StartFetch(ChurnNode node, ReplicaDeficit deficit)
    {
        var slice = GetSliceNumber(deficit);
        var since = _open[slice].SinceMs ?? World.NowMs;
        if (_open[slice].UnclaimedSinceMs is { } unclaimed) World.Figures.ClaimDelays0.Add(World.NowMs - unclaimed);
        World.Transfers.Fetch(node, slice, deficit.Score, deficit.Urgency, since);
        UpdateBusy(node);
    }

    private int GetSliceNumber(ReplicaDeficit deficit) =>
        World.Catalogue.GetModel(deficit.Model.ModelId).FirstSlice + deficit.Slice;

    private ReplicaDeficit CreateDeficit(ChurnNode node, int number)
    {
        var deficit = _open[number];
        var digest = World.Catalogue.GetOrderDigest(number);
        var model = World.Slices[number].Model;
        var rank = deficit.Order.IndexOf(node.Number);
        return new ReplicaDeficit
        {
            Model = model.Entry,
            Slice = number - model.FirstSlice,
            Tally = deficit.Tally,
            Priority = new(deficit.Tally.Urgency, (deficit.Tally.Copies, deficit.Tally.Copies)),
            Bytes = ChurnSettings.SliceBytes,
            Score = GetScore(node, number),
            Order = (GetScore(node, number), 0),
            // With every model started, no space is reserved for finishing one.
            IsStarted = true,
            Candidates = new FetchCandidateRank(rank, World.Present.Count, 0),
            JitterMs = RendezvousHashing.GetJitterMs(digest, node.Digest, number - model.FirstSlice,
                World.Timings.GetFetchDelays(deficit.Tally.Urgency).StepMs / 5),
            Obstacle = deficit.Tally.Sources == 0 ? "no source"
                : node.Fetching.Exists(f => f.Slice == number) ? "fetches it already" : null,
        };
    }

    private SliceFetchScheduler CreateLoop(ChurnNode node, List<ReplicaDeficit> deficits)
    {
        var own = GetSituation(node);
        var memory = new SortedDictionary<(Hash256 Model, int Slice), SliceFetchWaitState>();
        foreach (var deficit in deficits)
            if (_open[GetSliceNumber(deficit)].Memory.TryGetValue(node.Number, out var seen))
                memory[(deficit.Model.ModelId, deficit.Slice)] = seen;
        // Other nodes are never short of space here: each donates several times what it holds.
        var nodes = new PlannerNodeTable(CreateEmptyView(node), World.Now);
        return new SliceFetchScheduler(nodes, own, CreateBudget(node), memory, othersUsableBytes: Int128.MaxValue / 2);
    }

    /// <summary>
    /// Creates a view without nodes. The simulation counts replicas itself, and the rules see only deficits.
    /// </summary>
    private SwarmView CreateEmptyView(ChurnNode node) => new()
    {
        Version = 0,
        Self = node.Id,
        Policy = World.Setting.Policy,
        EpochSalt = ChurnCatalogue.Salt,
        Nodes = ImmutableSortedDictionary<Core.Common.Identity.NodeId, NodeView>.Empty,
        Models = [],
    };

    private LocalPlannerInput GetSituation(ChurnNode node) => _situation with
    {
        FreeBytes = node.FreeBytes,
        InStartupQuiet = World.NowMs - node.OnSinceMs < World.Timings.StartupQuietMs,
        CircuitBreakerOpen = World.IsCircuitBreakerOpen,
    };

    private ConcurrentFetchLimiter CreateBudget(ChurnNode node)
    {
        var budget = new ConcurrentFetchLimiter(World.Setting.Policy, GetSituation(node));
        foreach (var fetch in node.Fetching) budget.Add(ChurnSettings.SliceBytes, fetch.Urgency);
        return budget;
    }
}
