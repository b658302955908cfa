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
/// Event-driven: a node that comes or goes touches only its own slices, so a year of 2,000 nodes takes about a minute.
/// </remarks>
internal sealed class ChurnWorld
{
    private readonly ulong _seed;
    private readonly ChurnQueue _queue = new();
    private readonly ChurnBlows _blows;
    private ulong _born;
    private long _seenLately;

    public ChurnWorld(ChurnSetting setting, ulong seed, Func<ChurnWorld, ChurnPolicy> policy)
    {
        (Setting, _seed, Random) = (setting, seed, new SplitMix64(SplitMix64.Mix(seed)));
        Slices = [.. Enumerable.Range(0, setting.Slices).Select(_ => new ChurnSlice())];
        Catalogue = new ChurnCatalogue(setting);
        Breaker = new OutageBreaker(Timings);
        (_blows, Transfers) = (new ChurnBlows(this), new ChurnTransfers(this));
        Policy = policy(this);
        for (var slot = 0; slot < setting.Nodes; slot++) Join(slot);
        ChurnPlacement.Fill(this);
        foreach (var node in Nodes) Begin(node);
        _queue.At(ChurnSetting.Hour, ChurnEvent.Hour, 0);
        if (setting.HitPercent > 0) _queue.At(setting.StoryMs, ChurnEvent.Story, 0);
    }

    public ChurnSetting Setting { get; }
    public SplitMix64 Random { get; }
    public ChurnCatalogue Catalogue { get; }
    public List<ChurnNode> Nodes { get; } = [];
    public ChurnSlice[] Slices { get; }
    public ChurnPolicy Policy { get; }
    public ChurnTransfers Transfers { get; }
    public ChurnFigures Figures { get; } = new();
    public OutageBreaker Breaker { get; }
    public bool StormBreakerOpen { get; private set; }
    public Timings Timings => Setting.Policy.Timings;
    public long NowMs { get; private set; }
    public long Events => _queue.Count;
    public Instant Now => new(NowMs, NowMs);
    /// <summary>Nodes that are not suspected of being offline.</summary>
    public List<int> Present { get; } = [];

    public void At(long ms, ChurnEvent what, int which, int spell = 0, object? thing = null) =>
        _queue.At(ms, what, which, spell, thing);

    public void Run() => RunTo(Setting.EndMs);

    public void RunTo(long endMs)
    {
        while (_queue.TryNext(out var next, out var at))
        {
            if (at > endMs)
            {
                _queue.At(at, next.What, next.Which, next.Spell, next.Thing);
                break;
            }
            NowMs = at;
            Happen(next);
        }
        NowMs = endMs;
        foreach (var slice in Slices) NoteReach(slice);
    }

    private void Happen(ChurnHappening next)
    {
        switch (next.What)
        {
            case ChurnEvent.On: TurnOn(Nodes[next.Which]); break;
            case ChurnEvent.Off: TurnOff(Nodes[next.Which]); break;
            case ChurnEvent.Death: Die(Nodes[next.Which], replaced: true); break;
            case ChurnEvent.Notice: if (IsCurrent(next)) Miss(Nodes[next.Which]); break;
            case ChurnEvent.Border: if (IsCurrent(next)) Age(Nodes[next.Which]); break;
            case ChurnEvent.Lease: if (IsCurrent(next)) Forget(Nodes[next.Which]); break;
            case ChurnEvent.Chunk: Transfers.Chunk((Transfer)next.Thing!); break;
            case ChurnEvent.Hour: AnHour(); break;
            case ChurnEvent.Story: Strike(); break;
            case ChurnEvent.StoryEnds: Relent(); break;
            default: Policy.Happen(next); break;
        }
    }

    private bool IsCurrent(ChurnHappening next) => Nodes[next.Which].Spell == next.Spell;

    private ChurnNode Join(int slot)
    {
        // Seeded by slot and generation, so that every policy gets the same machines.
        var seed = SplitMix64.Mix(_seed ^ SplitMix64.Mix((ulong)slot + (_born++ << 32)));
        var node = new ChurnNode(Nodes.Count, _seed, new Habit(seed, Setting, NowMs), Setting.DonatedBytes);
        Nodes.Add(node);
        return node;
    }

    private void Begin(ChurnNode node)
    {
        var (on, off) = node.Habit.Next(NowMs);
        // The initial replicas are already placed. A node that starts offline went offline in the preceding hours.
        if (node.Held.Count > 0 || on <= NowMs) TurnOn(node);
        if (on > NowMs)
        {
            node.WouldBeOn = false;
            if (node.On) SwitchOff(node, NowMs - (long)(node.Digest % (12 * ChurnSetting.Hour)));
            _queue.At(on, ChurnEvent.On, node.Number);
        }
        _queue.At(off, ChurnEvent.Off, node.Number);
        _queue.At(node.Habit.DiesMs, ChurnEvent.Death, node.Number);
    }

    private void AnHour()
    {
        _queue.At(NowMs + ChurnSetting.Hour, ChurnEvent.Hour, 0);
        var open = Breaker.Observe((int)_seenLately, 0, 0, Now).Open;
        if (open != StormBreakerOpen)
        {
            StormBreakerOpen = open;
            Policy.StormChanged();
        }
        var hour = NowMs / ChurnSetting.Hour;
        foreach (var number in Present)
            if ((hour + number) % 24 == 0)
                Nodes[number].SaidFreeBytes = Nodes[number].FreeBytes;
        if (hour % 24 == 0) Figures.Count(Slices);
        if (NowMs > Setting.StoryMs && Setting.HitPercent > 0) NoteHealing();
    }

    private void NoteHealing()
    {
        if (NowMs - Setting.StoryMs == 16 * ChurnSetting.Day + 15 * ChurnSetting.Hour)
            Figures.SurplusAfterStory = Slices.Max(s => s.Alive);
        // Uses the rule's count of durable replicas, in which departed nodes count during their grace period.
        if (Figures.HealedMs is null && NowMs - Setting.StoryMs > Timings.LeaseTtlMs &&
            Slices.All(s => s.IsLost || s.Durable >= Setting.Policy.Copies))
            Figures.HealedMs = NowMs - Setting.StoryMs;
    }

    private void Strike()
    {
        var before = Figures.Lost;
        foreach (var node in Nodes.ToList())
        {
            if (node.Dead || (int)(SplitMix64.Mix(node.Digest ^ _seed) % 100) >= Setting.HitPercent) continue;
            if (Setting.Story == ChurnStory.Lose30) Die(node, replaced: false);
            else if (node.On) SwitchOff(node);
            node.IsKeptOff = Setting.Story == ChurnStory.Outage;
        }
        if (Setting.Story == ChurnStory.Lose30) Figures.LostAtOnce = Figures.Lost - before;
        else _queue.At(NowMs + 48 * ChurnSetting.Hour, ChurnEvent.StoryEnds, 0);
    }

    private void Relent()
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
        var (on, off) = node.Habit.Next(NowMs);
        _queue.At(on, ChurnEvent.On, node.Number);
        _queue.At(off, ChurnEvent.Off, node.Number);
    }

    private void SwitchOn(ChurnNode node)
    {
        var was = node.IsForgotten ? Presence.Lost : node.Standing;
        (node.On, node.OnSinceMs, node.SaidFreeBytes) = (true, NowMs, node.FreeBytes);
        node.Spell++;
        if (was > Presence.Recent) _seenLately++;
        if (was > Presence.Present) Present.Add(node.Number);
        var wasForgotten = node.IsForgotten;
        (node.Standing, node.IsForgotten) = (Presence.Present, false);
        // After an absence too short to be noticed, interrupted fetches still have claims; they start afresh.
        foreach (var transfer in node.Fetching.ToList()) Transfers.Drop(transfer);
        foreach (var number in node.Held)
        {
            var slice = Slices[number];
            if (wasForgotten) slice.Holders.Add(node.Number);
            Reached(slice, +1);
            Shift(slice, was, Presence.Present);
            Policy.SliceChanged(number);
        }
        _blows.Look(node);
        Policy.NodeCame(node, wasForgotten);
    }

    private void SwitchOff(ChurnNode node) => SwitchOff(node, NowMs);

    private void SwitchOff(ChurnNode node, long sinceMs)
    {
        (node.On, node.OffSinceMs) = (false, sinceMs);
        var spell = ++node.Spell;
        foreach (var transfer in node.Fetching.ToList()) Transfers.Break(transfer);
        foreach (var number in node.Held) Reached(Slices[number], -1);
        var said = Math.Min(
            sinceMs, node.OnSinceMs + (sinceMs - node.OnSinceMs) / Timings.LeaseRenewMs * Timings.LeaseRenewMs);
        _queue.At(Math.Max(NowMs, sinceMs + Setting.NoticeMs), ChurnEvent.Notice, node.Number, spell);
        foreach (var border in (ReadOnlySpan<long>)[Timings.OnlineMs, Timings.RecentMs, Policy.GraceMs(node)])
            _queue.At(Math.Max(NowMs, sinceMs + border + 1), ChurnEvent.Border, node.Number, spell);
        _queue.At(said + Timings.LeaseTtlMs, ChurnEvent.Lease, node.Number, spell);
    }

    private void Die(ChurnNode node, bool replaced)
    {
        if (node.Dead) return;
        if (node.On) SwitchOff(node);
        node.Dead = true;
        Figures.DestroyedBytes += node.Held.Count * ChurnSetting.SliceBytes;
        foreach (var number in node.Held)
        {
            var slice = Slices[number];
            NoteReach(slice);
            Live(slice, -1);
            if (slice.Alive > 0 || slice.IsLost) continue;
            slice.IsLost = true;
            Figures.Lost++;
        }
        if (node.IsForgotten) node.Held.Clear();
        if (replaced) Begin(Join(node.Number % Setting.Nodes));
    }

    /// <summary>
    /// Marks a node as offline once its monitors agree. Nodes that depend on it or its claims now know.
    /// </summary>
    private void Miss(ChurnNode node)
    {
        Present.Remove(node.Number);
        SetStanding(node, NodeIndex.GetPresence(Setting.NoticeMs, Timings));
        foreach (var transfer in node.Fetching.ToList()) Transfers.Drop(transfer);
        node.IsBusy = node.IsFull = false;
        Policy.NodeMissed(node);
    }

    private void Age(ChurnNode node)
    {
        var absent = NowMs - node.OffSinceMs;
        var standing = NodeIndex.GetPresence(absent, Timings);
        SetStanding(node, standing < Presence.OverGrace && absent > Policy.GraceMs(node)
            ? Presence.OverGrace : standing);
    }

    private void SetStanding(ChurnNode node, Presence standing)
    {
        var was = node.Standing;
        if (standing <= was) return;
        node.Standing = standing;
        if (was <= Presence.Recent && standing > Presence.Recent) _seenLately--;
        foreach (var number in node.Held)
        {
            Shift(Slices[number], was, standing);
            Policy.SliceChanged(number);
        }
        _blows.Look(node);
    }

    /// <summary>Drops a node's records when its lease expires.</summary>
    private void Forget(ChurnNode node)
    {
        SetStanding(node, Presence.Lost);
        node.IsForgotten = true;
        foreach (var number in node.Held)
        {
            Slices[number].Holders.Remove(node.Number);
            Policy.SliceChanged(number);
        }
        if (node.Dead) node.Held.Clear();
    }

    /// <summary>Moves one replica from one presence level to another in the slice's counts.</summary>
    private static void Shift(ChurnSlice slice, Presence from, Presence to)
    {
        slice.Present += Step(from, to, Presence.Present);
        slice.Online += Step(from, to, Presence.Online);
        slice.Recent += Step(from, to, Presence.Recent);
        slice.Durable += Step(from, to, Presence.Grace);
    }

    private static int Step(Presence from, Presence to, Presence border) =>
        (to <= border ? 1 : 0) - (from <= border ? 1 : 0);

    private void Reached(ChurnSlice slice, int by)
    {
        NoteReach(slice);
        slice.ReallyOn += by;
        if (slice.ReallyOn == 0) slice.UnreachableSinceMs = NowMs;
    }

    private void NoteReach(ChurnSlice slice)
    {
        if (slice.ReallyOn > 0 || slice.UnreachableSinceMs < 0) return;
        if (!slice.IsLost) Figures.UnreachableMs += NowMs - slice.UnreachableSinceMs;
        slice.UnreachableSinceMs = NowMs;
    }

    private void Live(ChurnSlice slice, int by)
    {
        Figures.Stays.Add(slice.Alive, NowMs - slice.AliveSinceMs, by);
        (slice.Alive, slice.AliveSinceMs) = (slice.Alive + by, NowMs);
    }

    /// <summary>Adds a replica to a node.</summary>
    public void AddCopy(ChurnNode node, int number)
    {
        var slice = Slices[number];
        node.Held.Add(number);
        Live(slice, +1);
        if (!node.IsForgotten) slice.Holders.Add(node.Number);
        if (!node.On) return;
        Reached(slice, +1);
        Shift(slice, Presence.Lost, node.Standing);
    }

    /// <summary>Removes a replica that an online node has released.</summary>
    public void RemoveCopy(ChurnNode node, int number)
    {
        var slice = Slices[number];
        node.Held.Remove(number);
        Live(slice, -1);
        slice.Holders.Remove(node.Number);
        node.FreeBytes += ChurnSetting.SliceBytes;
        Reached(slice, -1);
        Shift(slice, node.Standing, Presence.Lost);
        Figures.Trimmed++;
        Policy.SliceChanged(number);
    }
}
