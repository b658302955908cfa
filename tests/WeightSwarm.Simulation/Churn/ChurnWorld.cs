using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// A network of machines that come, go and die without notice, and a policy that maintains its replicas. All nodes
/// share one view that has every record immediately; other simulations cover the cost and gaps of gossip. Silent nodes
/// are treated as in the daemon: they are noticed after a few minutes, count according to Core's rules for the length
/// of their absence, and their records expire with their lease. Transfers are limited by the source's uplink.
/// </summary>
/// <remarks>
/// Event-driven: a node that comes or goes touches only its own slices.
/// </remarks>
internal sealed class ChurnWorld
{
    private readonly ulong _seed;
    private readonly ChurnQueue _queue = new();
    private readonly CorrelatedFailureTracker _correlatedFailures;
    private ulong _nodesCreated;
    private long _recentNodes;

    public ChurnWorld(ChurnSettings setting, ulong seed, Func<ChurnWorld, ChurnPolicy> policy)
    {
        (Setting, _seed, Random) = (setting, seed, new SplitMix64(SplitMix64.Mix(seed)));
        (Catalogue, Survey) = (new ChurnCatalogue(setting), new ModelSurvey(seed));
        Slices = [.. Catalogue.Models.SelectMany(model => model.SliceNumbers.Select(_ => new ChurnSlice(model)))];
        Breaker = new OutageCircuitBreaker(Timings);
        (_correlatedFailures, Transfers) = (new CorrelatedFailureTracker(this), new ChurnTransfers(this));
        Policy = policy(this);
        for (var slot = 0; slot < setting.Nodes; slot++) Join(slot);
        Policy.Fill();
        foreach (var node in Nodes) Start(node);
        _queue.Schedule(ChurnSettings.Hour, ChurnEventKind.Hour, 0);
        if (setting.HitPercent > 0) _queue.Schedule(setting.IncidentMs, ChurnEventKind.Incident, 0);
    }

    public ChurnSettings Setting { get; }
    public SplitMix64 Random { get; }
    public ChurnCatalogue Catalogue { get; }
    public List<ChurnNode> Nodes { get; } = [];
    public ChurnSlice[] Slices { get; }
    public ChurnPolicy Policy { get; }
    public ChurnTransfers Transfers { get; }
    public ChurnFigures Figures { get; } = new();
    public ModelSurvey Survey { get; }
    public OutageCircuitBreaker Breaker { get; }
    public bool IsCircuitBreakerOpen { get; private set; }
    public TimingProfile Timings => Setting.Policy.Timings;
    public long NowMs { get; private set; }
    public long Events => _queue.Count;
    public Instant Now => new(NowMs, NowMs);
    /// <summary>Nodes that are not suspected of being offline.</summary>
    public List<int> Present { get; } = [];

    public void Schedule(long ms, ChurnEventKind kind, int subject, int generation = 0, object? payload = null) =>
        _queue.Schedule(ms, kind, subject, generation, payload);

    public void Run() => RunTo(Setting.EndMs);

    public void RunTo(long endMs)
    {
        while (_queue.TryDequeue(out var next, out var at))
        {
            if (at > endMs)
            {
                _queue.Schedule(at, next.Kind, next.Subject, next.Generation, next.Payload);
                break;
            }
            NowMs = at;
            Dispatch(next);
        }
        NowMs = endMs;
        foreach (var slice in Slices) RecordUnreachableTime(slice);
    }

    private void Dispatch(ScheduledEvent next)
    {
        switch (next.Kind)
        {
            case ChurnEventKind.On: TurnOn(Nodes[next.Subject]); break;
            case ChurnEventKind.Off: TurnOff(Nodes[next.Subject]); break;
            case ChurnEventKind.Death: Die(Nodes[next.Subject], replaced: true); break;
            case ChurnEventKind.AbsenceNoticed: if (IsCurrent(next)) MarkOffline(Nodes[next.Subject]); break;
            case ChurnEventKind.PresenceThreshold: if (IsCurrent(next)) UpdatePresence(Nodes[next.Subject]); break;
            case ChurnEventKind.LeaseExpired: if (IsCurrent(next)) Forget(Nodes[next.Subject]); break;
            case ChurnEventKind.TransferStep: Transfers.OnStep((Transfer)next.Payload!); break;
            case ChurnEventKind.Hour: OnHour(); break;
            case ChurnEventKind.Incident: StartIncident(); break;
            case ChurnEventKind.IncidentEnds: EndOutage(); break;
            default: Policy.OnEvent(next); break;
        }
    }

    private bool IsCurrent(ScheduledEvent next) => Nodes[next.Subject].Generation == next.Generation;

    private ChurnNode Join(int slot)
    {
        // Seeded by slot and generation, so that every policy gets the same machines.
        var seed = SplitMix64.Mix(_seed ^ SplitMix64.Mix((ulong)slot + (_nodesCreated++ << 32)));
        var donatedBytes = Setting.DrawDonatedBytes(new SplitMix64(~seed));
        var node = new ChurnNode(Nodes.Count, _seed, new UptimePattern(seed, Setting, NowMs), donatedBytes);
        Nodes.Add(node);
        return node;
    }

    private void Start(ChurnNode node)
    {
        var (on, off) = node.Uptime.NextUptime(NowMs);
        // The initial replicas are already placed. A node that starts offline went offline in the preceding hours.
        if (node.Held.Count > 0 || on <= NowMs) TurnOn(node);
        if (on > NowMs)
        {
            node.WouldBeOn = false;
            if (node.On) SwitchOff(node, NowMs - (long)(node.Digest % (12 * ChurnSettings.Hour)));
            _queue.Schedule(on, ChurnEventKind.On, node.Number);
        }
        _queue.Schedule(off, ChurnEventKind.Off, node.Number);
        _queue.Schedule(node.Uptime.DiesMs, ChurnEventKind.Death, node.Number);
    }

    private void OnHour()
    {
        _queue.Schedule(NowMs + ChurnSettings.Hour, ChurnEventKind.Hour, 0);
        var open = Breaker.Observe((int)_recentNodes, 0, 0, Now);
        if (open != IsCircuitBreakerOpen)
        {
            IsCircuitBreakerOpen = open;
            Policy.OnCircuitBreakerChanged();
        }
        var hour = NowMs / ChurnSettings.Hour;
        foreach (var number in Present)
            if ((hour + number) % 24 == 0)
                Nodes[number].ReportedFreeBytes = Nodes[number].FreeBytes;
        if (hour % 24 == 0) Figures.SampleCopies(Slices);
        if (hour % 24 == 0) Policy.OnDay();
        // Every 30 days in the last third of the run.
        if (3 * NowMs > 2 * Setting.EndMs && (Setting.EndMs - NowMs) % (30 * ChurnSettings.Day) == 0)
            Survey.Sample(this);
        if (NowMs > Setting.IncidentMs && Setting.HitPercent > 0) RecordHealing();
    }

    private void RecordHealing()
    {
        if (NowMs - Setting.IncidentMs == 16 * ChurnSettings.Day + 15 * ChurnSettings.Hour)
            Figures.SurplusAfterIncident = Slices.Max(s => s.Alive);
        // Uses the rule's count of durable replicas, in which departed nodes count during their grace period.
        if (Figures.HealedMs is null && NowMs - Setting.IncidentMs > Timings.LeaseTtlMs &&
            Slices.All(s => s.IsLost || s.Durable >= Setting.Policy.Copies))
            Figures.HealedMs = NowMs - Setting.IncidentMs;
    }

    private void StartIncident()
    {
        var before = (Figures.Lost, Figures.ModelsLost);
        foreach (var node in Nodes.ToList())
        {
            if (node.Dead || (int)(SplitMix64.Mix(node.Digest ^ _seed) % 100) >= Setting.HitPercent) continue;
            if (Setting.Scenario == ChurnScenario.Lose30) Die(node, replaced: false);
            else if (node.On) SwitchOff(node);
            node.IsKeptOff = Setting.Scenario == ChurnScenario.Outage;
        }
        if (Setting.Scenario == ChurnScenario.Lose30)
            (Figures.LostSimultaneously, Figures.ModelsLostSimultaneously) =
                (Figures.Lost - before.Lost, Figures.ModelsLost - before.ModelsLost);
        else _queue.Schedule(NowMs + 48 * ChurnSettings.Hour, ChurnEventKind.IncidentEnds, 0);
    }

    private void EndOutage()
    {
        foreach (var node in Nodes)
        {
            if (!node.IsKeptOff) continue;
            node.IsKeptOff = false;
            if (node.WouldBeOn && !node.Dead) SwitchOn(node);
        }
    }

    private void TurnOn(ChurnNode node)
    {
        node.WouldBeOn = true;
        if (!node.Dead && !node.IsKeptOff && !node.On) SwitchOn(node);
    }

    private void TurnOff(ChurnNode node)
    {
        if (node.Dead) return;
        node.WouldBeOn = false;
        if (node.On) SwitchOff(node);
        var (on, off) = node.Uptime.NextUptime(NowMs);
        _queue.Schedule(on, ChurnEventKind.On, node.Number);
        _queue.Schedule(off, ChurnEventKind.Off, node.Number);
    }

    private void SwitchOn(ChurnNode node)
    {
        var was = node.IsForgotten ? NodeOnlineStatus.Lost : node.ObservedPresence;
        (node.On, node.OnSinceMs, node.ReportedFreeBytes) = (true, NowMs, node.FreeBytes);
        node.Generation++;
        if (was > NodeOnlineStatus.Recent) _recentNodes++;
        if (was > NodeOnlineStatus.Present) Present.Add(node.Number);
        var wasForgotten = node.IsForgotten;
        (node.ObservedPresence, node.IsForgotten) = (NodeOnlineStatus.Present, false);
        // After an absence too short to be noticed, interrupted fetches still have claims; they start afresh.
        foreach (var transfer in node.Fetching.ToList()) Transfers.WithdrawClaim(transfer);
        foreach (var number in node.Held)
        {
            var slice = Slices[number];
            if (wasForgotten) slice.Holders.Add(node.Number);
            AdjustReachable(slice, +1);
            ShiftCounts(slice, was, NodeOnlineStatus.Present);
            Policy.OnSliceChanged(number);
        }
        _correlatedFailures.OnPresenceChanged(node);
        Policy.OnNodeOnline(node, wasForgotten);
    }

    private void SwitchOff(ChurnNode node) => SwitchOff(node, NowMs);

    private void SwitchOff(ChurnNode node, long sinceMs)
    {
        (node.On, node.OffSinceMs) = (false, sinceMs);
        var generation = ++node.Generation;
        foreach (var transfer in node.Fetching.ToList()) Transfers.Interrupt(transfer);
        foreach (var number in node.Held) AdjustReachable(Slices[number], -1);
        _queue.Schedule(
            Math.Max(NowMs, sinceMs + Setting.NoticeMs), ChurnEventKind.AbsenceNoticed, node.Number, generation);
        foreach (var threshold in (ReadOnlySpan<long>)[Timings.OnlineMs, Timings.RecentMs, Policy.GetGraceMs(node)])
            _queue.Schedule(
                Math.Max(NowMs, sinceMs + threshold + 1), ChurnEventKind.PresenceThreshold, node.Number, generation);
        _queue.Schedule(sinceMs + Timings.GraceMs + 1, ChurnEventKind.LeaseExpired, node.Number, generation);
    }

    private void Die(ChurnNode node, bool replaced)
    {
        if (node.Dead) return;
        if (node.On) SwitchOff(node);
        node.Dead = true;
        Figures.DestroyedBytes += node.Held.Count * ChurnSettings.SliceBytes;
        foreach (var number in node.Held)
        {
            var slice = Slices[number];
            RecordUnreachableTime(slice);
            AdjustAlive(slice, -1);
            if (slice.Alive > 0 || slice.IsLost) continue;
            slice.IsLost = true;
            Figures.Lost++;
            if (!slice.Model.IsLost) Figures.ModelsLost++;
            slice.Model.IsLost = true;
        }
        if (node.IsForgotten) node.Held.Clear();
        if (replaced) Start(Join(node.Number % Setting.Nodes));
    }

    /// <summary>
    /// Marks a node as offline once its monitors agree. Nodes that depend on it or its claims now know.
    /// </summary>
    private void MarkOffline(ChurnNode node)
    {
        Present.Remove(node.Number);
        SetPresence(node, PlannerNodeTable.GetPresence(Setting.NoticeMs, Timings));
        foreach (var transfer in node.Fetching.ToList()) Transfers.WithdrawClaim(transfer);
        node.IsBusy = node.IsFull = false;
        Policy.OnNodeOffline(node);
    }

    private void UpdatePresence(ChurnNode node)
    {
        var absent = NowMs - node.OffSinceMs;
        var presence = PlannerNodeTable.GetPresence(absent, Timings);
        SetPresence(node, presence < NodeOnlineStatus.OverGrace && absent > Policy.GetGraceMs(node)
            ? NodeOnlineStatus.OverGrace : presence);
    }

    private void SetPresence(ChurnNode node, NodeOnlineStatus presence)
    {
        var was = node.ObservedPresence;
        if (presence <= was) return;
        node.ObservedPresence = presence;
        if (was <= NodeOnlineStatus.Recent && presence > NodeOnlineStatus.Recent) _recentNodes--;
        foreach (var number in node.Held)
        {
            ShiftCounts(Slices[number], was, presence);
            Policy.OnSliceChanged(number);
        }
        _correlatedFailures.OnPresenceChanged(node);
    }

    /// <summary>Drops a node's records when its lease expires.</summary>
    private void Forget(ChurnNode node)
    {
        SetPresence(node, NodeOnlineStatus.Lost);
        node.IsForgotten = true;
        foreach (var number in node.Held)
        {
            Slices[number].Holders.Remove(node.Number);
            Policy.OnSliceChanged(number);
        }
        if (node.Dead) node.Held.Clear();
    }

    /// <summary>Moves one replica from one presence level to another in the slice's counts.</summary>
    private void ShiftCounts(ChurnSlice slice, NodeOnlineStatus from, NodeOnlineStatus to)
    {
        slice.Present += GetCountDelta(from, to, NodeOnlineStatus.Present);
        slice.Online += GetCountDelta(from, to, NodeOnlineStatus.Online);
        slice.Recent += GetCountDelta(from, to, NodeOnlineStatus.Recent);
        var wasShort = slice.Durable < Setting.Policy.Copies;
        slice.Durable += GetCountDelta(from, to, NodeOnlineStatus.Grace);
        if (wasShort == slice.Durable < Setting.Policy.Copies) return;
        if (slice.Model.ShortSlices == 0) slice.Model.ShortSinceMs = NowMs;
        slice.Model.ShortSlices += wasShort ? -1 : 1;
    }

    private static int GetCountDelta(NodeOnlineStatus from, NodeOnlineStatus to, NodeOnlineStatus threshold) =>
        (to <= threshold ? 1 : 0) - (from <= threshold ? 1 : 0);

    private void AdjustReachable(ChurnSlice slice, int delta)
    {
        RecordUnreachableTime(slice);
        slice.ReallyOn += delta;
        if (slice.ReallyOn == 0) slice.UnreachableSinceMs = NowMs;
    }

    private void RecordUnreachableTime(ChurnSlice slice)
    {
        if (slice.ReallyOn > 0 || slice.UnreachableSinceMs < 0) return;
        if (!slice.IsLost) Figures.UnreachableMs += NowMs - slice.UnreachableSinceMs;
        slice.UnreachableSinceMs = NowMs;
    }

    private void AdjustAlive(ChurnSlice slice, int delta)
    {
        Figures.ReplicaDurations.Add(slice.Alive, NowMs - slice.AliveSinceMs, delta);
        (slice.Alive, slice.AliveSinceMs) = (slice.Alive + delta, NowMs);
    }

    /// <summary>Adds a replica to a node.</summary>
    public void AddCopy(ChurnNode node, int number)
    {
        var slice = Slices[number];
        node.Held.Add(number);
        AdjustAlive(slice, +1);
        if (!node.IsForgotten) slice.Holders.Add(node.Number);
        if (!node.On) return;
        AdjustReachable(slice, +1);
        var wasShort = slice.Model.ShortSlices > 0;
        ShiftCounts(slice, NodeOnlineStatus.Lost, node.ObservedPresence);
        if (wasShort && slice.Model.ShortSlices == 0)
            Figures.ModelRepairs.Add((slice.Model.Slices, NowMs - slice.Model.ShortSinceMs));
    }

    /// <summary>Removes a replica that an online node has released.</summary>
    public void RemoveCopy(ChurnNode node, int number)
    {
        var slice = Slices[number];
        node.Held.Remove(number);
        AdjustAlive(slice, -1);
        slice.Holders.Remove(node.Number);
        node.FreeBytes += ChurnSettings.SliceBytes;
        AdjustReachable(slice, -1);
        ShiftCounts(slice, node.ObservedPresence, NodeOnlineStatus.Lost);
        Figures.Trimmed++;
        Policy.OnSliceChanged(number);
    }
}
