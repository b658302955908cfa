using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.V1;
using ModelHealth = WeightSwarm.Core.Replication.Planning.Counting.ModelHealth;

namespace WeightSwarm.Node.Monitoring.History;

/// <summary>One observation of the network.</summary>
/// <param name="Network">The network's id.</param>
/// <param name="Reach">The view, and when it was taken.</param>
/// <param name="Health">The copy counts.</param>
/// <param name="HasPeers">Whether this node is connected to a member.</param>
/// <param name="UnheardSinceMs">For each member, <see cref="SwarmCore.GetUnheardSinceMs"/>.</param>
/// <param name="GetName">Returns a member's name, which may be empty.</param>
internal sealed record NetworkObservation(
    string Network, PeerReachability Reach, ModelHealthReport Health, bool HasPeers,
    IReadOnlyDictionary<NodeId, long> UnheardSinceMs, Func<NodeId, string> GetName)
{
    /// <summary>The nodes that have announced that they left.</summary>
    public IEnumerable<NodeId> Departed { get; init; } = [];
}

/// <summary>
/// Derives history events by comparing the network with the stored facts. A view is outdated after a start or a sleep,
/// so a change that this could explain is recorded only once it is confirmed. Not thread-safe.
/// </summary>
internal sealed class NetworkChangeDetector(EventHistoryStore store)
{
    private const long WithdrawnKeptMs = 30 * 86_400_000L;

    private readonly List<HistoryEvent> _events = [];

    // Since when each change has been seen without a break, on the monotonic clock: in this and the previous run.
    private Dictionary<string, long> _seen = [], _seenBefore = [];
    private ImmutableDictionary<string, HistoryState> _states = [];
    private PeerReachability _reach = null!;
    private long _awakeSinceMs, _startedMs;
    private bool _hadContact, _isInformed;

    /// <summary>Whether this node has had time to learn what the others hold since it started or woke.</summary>
    public bool IsSettled { get; private set; }

    private TimingProfile Timings => _reach.View.Policy.Timings;

    // A node that has just joined or been upgraded is still meeting members and copies that are not new.
    private bool IsLearning => _reach.Now.UnixMs < _startedMs;

    public void Observe(NetworkObservation seen)
    {
        Begin(seen);
        var health = seen.Health.Models.ToDictionary(model => model.Entry.ModelId);
        HashSet<string> present = [seen.Network];
        foreach (var node in _reach.Others) present.Add(CompareMember(node, seen));
        foreach (var model in _reach.View.Models)
            present.Add(CompareModel(model, health.GetValueOrDefault(model.Entry.ModelId)));

        foreach (var (id, state) in _states.Where(pair => !present.Contains(pair.Key)))
            if (state.Subject is { NodeId.Length: > 0 } && IsConfirmed($"left {id}"))
            {
                var isAnnounced = seen.Departed.Any(node => $"{node}" == id);
                Emit(state, "left", isAnnounced ? "left the network" : "has been offline for too long, or has left");
                _states = _states.Remove(id);
            }
            else if (state is { Subject.Model.Length: > 0, Gone: false })
            {
                Emit(state, "withdrawn", "removed from the catalogue");
                _states = _states.SetItem(id, new HistoryState { Gone = true, SinceMs = _reach.Now.UnixMs });
            }
            else if (state is { Subject: null, Gone: true } && _reach.Now.UnixMs - state.SinceMs > WithdrawnKeptMs)
                _states = _states.Remove(id);

        store.Add(_events, _states);
        _events.Clear();
    }

    private void Begin(NetworkObservation seen)
    {
        (_reach, _states, _seenBefore, _seen) = (seen.Reach, store.States, _seen, []);
        var awakeSinceMs = _reach.Now.MonotonicMs - _reach.AwakeMs;
        if (awakeSinceMs != _awakeSinceMs) (_awakeSinceMs, _hadContact, _seenBefore) = (awakeSinceMs, false, []);
        if (!_states.ContainsKey(seen.Network))
        {
            var learningMs = _reach.Others.Any() || seen.HasPeers ? Timings.StartupQuietMs : 0;
            _states = _states.Clear().Add(seen.Network, new() { SinceMs = _reach.Now.UnixMs + learningMs });
        }

        // A date further ahead came from a wrong clock.
        _startedMs = _states[seen.Network].SinceMs;
        if (_startedMs > _reach.Now.UnixMs + Timings.StartupQuietMs) _startedMs = 0;
        _hadContact |= seen.HasPeers;
        _isInformed = _hadContact || _reach.AwakeMs > Timings.GraceMs
            || !_states.Values.Any(state => state.Subject is { NodeId.Length: > 0 });
        IsSettled = IsConfirmed("settled");
    }

    private string CompareMember(NodeView node, NetworkObservation seen)
    {
        var (id, now) = (node.Id.ToString(), _reach.Now);
        var state = _states.GetValueOrDefault(id)?.Clone() ?? new();
        var isStranger = !node.IsCounted || node.IsOnProbation(now);
        state.Subject = new HistoryEvent { NodeId = id, NodeName = seen.GetName(node.Id), Stranger = isStranger };
        if (!_states.ContainsKey(id) && !IsLearning) Emit(state, "joined", "joined the network");

        // If all of several members are silent, the cause is probably this node's own connection.
        var toleratedMs = seen.HasPeers || _reach.View.Nodes.Count <= 2 ? Timings.OnlineMs : Timings.NightMs;
        var unheardMs = now.MonotonicMs - seen.UnheardSinceMs[node.Id];
        if (!state.Gone && Math.Min(node.GetAbsentMs(now), _reach.AwakeMs) > toleratedMs && !node.IsOfflineAsUsual(now))
        {
            var duration = DurationFormatter.Format(node.GetAbsentMs(now));
            Emit(state, "offline", $"{(seen.HasPeers ? "offline" : "out of this node's reach")} for {duration}");
            (state.Gone, state.SinceMs) = (true, now.UnixMs);
        }
        // After a start, every member seems online until it is found silent.
        else if (state.Gone && node.AbsentSinceMs is null
            && unheardMs < Math.Min(_reach.AwakeMs, Math.Abs(now.UnixMs - state.SinceMs)))
        {
            Emit(state, "returned", "online again");
            state.Gone = false;
        }

        _states = _states.SetItem(id, state);
        return id;
    }

    private string CompareModel(ModelView model, ModelHealth? health)
    {
        var subject = EventHistoryStore.CreateEvent(model.Entry);
        var (id, known) = (subject.InfoHashV2, _states.GetValueOrDefault(subject.InfoHashV2));
        var state = new HistoryState(known ?? new()) { Subject = subject, Gone = false };
        if (known is { Gone: true }) Emit(state, "added", "added to the catalogue again");
        else if (known is null && model.AddedMs > 0) Emit(state, "added", "added to the catalogue", model.AddedMs);

        if (known is { Gone: false, HasTarget: true } && known.Target != model.Entry.Copies)
            Emit(state, "target", "target changed to " + (model.Entry.Copies == 0
                ? "the network's" : Plural.Format(model.Entry.Copies, "copy", "copies")));
        state.Target = model.Entry.Copies;

        if (state.OriginVanished ? model.Origin.IsHosted && IsConfirmed($"origin {id}") : model.Origin.HasVanished)
        {
            state.OriginVanished = model.Origin.HasVanished;
            Emit(
                state, state.OriginVanished ? "origin-vanished" : "origin-returned",
                state.OriginVanished ? OriginStatusMessages.Format(model, _reach.View.Policy) : "is available again",
                IsLearning || known is null ? Math.Max(model.AddedMs, model.Origin.Verdict!.SinceMs) : null);
        }

        var isNew = model.AddedMs >= _startedMs - Timings.StartupQuietMs;
        if (known is null && isNew) state.Copies = 0;
        if (health is null || (IsLearning && !isNew)) state.ClearCopies();
        else if (health.WeightsRisk is not (ModelLossRisk.Checking or ModelLossRisk.Arriving))
            CompareCopies(state, health);
        _states = _states.SetItem(id, state);
        return id;
    }

    private void CompareCopies(HistoryState state, ModelHealth health)
    {
        // A last copy that does not count is still a copy.
        var copies = health.WeightsRisk == ModelLossRisk.Lost ? 0 : Math.Clamp(health.Counted, 1, health.Target);
        var before = Math.Min(state.Copies, health.Target);
        var most = Math.Min(state.MostCopies, health.Target);
        if (!state.HasCopies && !IsConfirmed($"counted {state.Subject.InfoHashV2}")) return;
        if (state.HasCopies && copies != before)
        {
            var kind = copies == 0 ? "lost" : copies < before ? "degraded" : before < most ? "repaired" : "copied";
            if (kind != "copied" && !IsConfirmed($"{kind} {state.Subject.InfoHashV2}")) return;
            // The first copy is the one that was added.
            if (kind != "copied" || copies > 1)
                Emit(state, kind, $"has {copies} of {Plural.Format(health.Target, "copy", "copies")} in the network");
        }

        (state.Copies, state.MostCopies) = (copies, Math.Max(most, copies));
    }

    /// <summary>Notes that a change is visible, and returns whether it has been for long enough.</summary>
    private bool IsConfirmed(string change)
    {
        if (!_isInformed) return false;
        _seen[change] = _seenBefore.GetValueOrDefault(change, _reach.Now.MonotonicMs);
        return _reach.Now.MonotonicMs - _seen[change] >= Timings.StartupQuietMs;
    }

    private void Emit(HistoryState state, string kind, string text, long? atMs = null) => _events.Add(new(state.Subject)
    {
        Kind = kind,
        Text = text,
        AtMs = (ulong)Math.Clamp(atMs ?? long.MaxValue, 0, _reach.Now.UnixMs),
    });
}
