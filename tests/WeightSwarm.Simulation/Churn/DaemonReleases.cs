using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Trims as the daemon does. A surplus that a node has seen for a week of uptime becomes a release candidate.
/// Candidates take turns, and <see cref="ReplicaDeletionProcedure"/> advances each through intent, wait and proofs of
/// possession.
/// </summary>
internal sealed class DaemonReleases(ChurnWorld world)
{
    private const int Neighbours = 6;
    private readonly SortedDictionary<int, long> _surplusSince = [];
    private readonly SortedDictionary<(int Slice, int Node), ReplicaDeletionAttempt> _releases = [];

    private int TrimFloor => world.Setting.Policy.Copies + ReplicaDeletionProcedure.TrimMargin;

    public void OnSliceChanged(int number)
    {
        // Every present holder sees all the others.
        if (world.Slices[number].Present <= TrimFloor)
        {
            if (_surplusSince.Count > 0) _surplusSince.Remove(number);
        }
        else if (_surplusSince.TryAdd(number, world.NowMs))
            world.Schedule(world.NowMs + world.Timings.SurplusMs, ChurnEventKind.Trim, number);
    }

    public void OnEvent(ScheduledEvent scheduled)
    {
        if (scheduled.Kind == ChurnEventKind.Trim) ProposeTrims(scheduled.Subject);
        else if (scheduled.Kind == ChurnEventKind.Release) Advance((scheduled.Subject, scheduled.Generation));
    }

    private void ProposeTrims(int number)
    {
        if (!_surplusSince.TryGetValue(number, out var since)) return;
        var order = world.Slices[number].Holders.Where(h => world.Nodes[h].IsPresent)
            .OrderByDescending(h => GetScore(world.Nodes[h], number)).ToList();
        var retryMs = long.MaxValue;
        foreach (var holder in order)
        {
            var due = Math.Max(since, world.Nodes[holder].OnSinceMs) + world.Timings.SurplusMs;
            if (due > world.NowMs) retryMs = Math.Min(retryMs, due);
            else if (world.Nodes[holder].On)
                StartRelease(number, holder, order.IndexOf(holder) - (order.Count - 1 - TrimFloor));
        }
        if (retryMs < long.MaxValue) world.Schedule(retryMs, ChurnEventKind.Trim, number);
    }

    private ulong GetScore(ChurnNode node, int number) => RendezvousHashing.ComputeScore(
        world.Catalogue.GetOrderDigest(number), node.Digest, RendezvousHashing.GetWeight(node.DonatedBytes));

    private void StartRelease(int number, int holder, int slot)
    {
        if (_releases.ContainsKey((number, holder))) return;
        var delay = Math.Max(0, slot) * world.Timings.ReleaseStepMs +
            world.Random.NextBelow(world.Timings.ReleaseJitterMs);
        _releases[(number, holder)] = new ReplicaDeletionAttempt
        {
            Model = world.Catalogue.GetEntry(number).ModelId,
            Slice = number % world.Setting.SlicesPerModel,
            Reason = SliceDeletionReason.Trim,
            DueMs = world.NowMs + delay,
        };
        world.Schedule(world.NowMs + delay, ChurnEventKind.Release, number, holder);
    }

    private void Advance((int Slice, int Node) key)
    {
        if (!_releases.TryGetValue(key, out var release)) return;
        var node = world.Nodes[key.Node];
        // A node that was offline starts again a week later.
        if (!node.On || world.NowMs - node.OnSinceMs < world.Timings.SurplusMs)
        {
            _releases.Remove(key);
            return;
        }
        var step = GetNextStep(node, key, release);
        if (step.Action == ReplicaDeletionAction.Challenge)
            step = GetNextStep(node, key, RecordProofs(step.Release, key.Slice));
        _releases[key] = step.Release;
        if (step.Action is ReplicaDeletionAction.Drop or ReplicaDeletionAction.Complete) _releases.Remove(key);
        if (step.Action == ReplicaDeletionAction.Withdraw) world.Figures.TrimsWithdrawn++;
        if (step.Action == ReplicaDeletionAction.Complete) world.RemoveCopy(node, key.Slice);
        if (_releases.ContainsKey(key))
            world.Schedule(
                Math.Max(step.Release.DueMs, world.NowMs + world.Timings.PlanMs), ChurnEventKind.Release, key.Slice,
                key.Node);
    }

    private ReplicaDeletionStep GetNextStep(
        ChurnNode node, (int Slice, int Node) key, ReplicaDeletionAttempt release) =>
        new ReplicaDeletionProcedure(node.Id, world.Timings, world.Random).Advance(release, GetFacts(key), world.Now);

    private ReplicaDeletionInputs GetFacts((int Slice, int Node) key) => new()
    {
        Target = world.Setting.Policy.Copies,
        Holders = [.. world.Slices[key.Slice].Holders.Where(h => h != key.Node).Select(h => world.Nodes[h])
            .OrderBy(n => n.Id).Select(n => new OtherSliceHolder(n.Id, [], n.IsPresent))],
        Intents = [.. GetIntents(key.Slice).Where(i => i.Ticket.Node != world.Nodes[key.Node].Id)],
        Wanted = _surplusSince.ContainsKey(key.Slice),
        BlockedReason = world.IsCircuitBreakerOpen ? "circuit breaker is open" : null,
        Neighbours = Neighbours,
    };

    private IEnumerable<ReplicaDeletionIntent> GetIntents(int slice) => world.Slices[slice].Holders
        .Where(h => _releases.TryGetValue((slice, h), out var r) && r.IsPending)
        .Select(h => new ReplicaDeletionIntent(slice, _releases[(slice, h)].Ticket));

    /// <summary>Records a proof of possession from every running holder.</summary>
    private ReplicaDeletionAttempt RecordProofs(ReplicaDeletionAttempt release, int slice)
    {
        foreach (var holder in world.Slices[slice].Holders)
        {
            var pending = _releases.TryGetValue((slice, holder), out var own) && own.IsPending;
            release = ReplicaDeletionProcedure.RecordProof(
                release, world.Nodes[holder].Id,
                world.Nodes[holder].On ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.Offline,
                pending ? own!.Ticket.IssuedMs : 0);
        }
        return release;
    }
}
