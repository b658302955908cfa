using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Holdings;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Advances the trims that a policy starts through intent, wait and proofs of possession, using
/// <see cref="ReleaseProcedure"/>.
/// </summary>
internal abstract class ChurnReleases(ChurnWorld world)
{
    private const int Neighbours = 6;
    private readonly SortedDictionary<(int Slice, int Node), ReleaseAttempt> _releases = [];

    protected ChurnWorld World => world;

    protected int TrimFloor => world.Setting.Policy.Copies + ReleaseProcedure.TrimMargin;

    public virtual void OnEvent(ScheduledEvent scheduled) => Advance((scheduled.Subject, scheduled.Generation));

    protected void StartRelease(int number, int holder, int slot)
    {
        if (_releases.ContainsKey((number, holder))) return;
        var delay = Math.Max(0, slot) * world.Timings.ReleaseStepMs +
            world.Random.NextBelow(world.Timings.ReleaseJitterMs);
        _releases[(number, holder)] = new ReleaseAttempt
        {
            Model = world.Slices[number].Model.Entry.ModelId,
            Slice = number - world.Slices[number].Model.FirstSlice,
            Reason = ReleaseReason.Trim,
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
        if (step.Action == ReleaseAction.Challenge)
            step = GetNextStep(node, key, RecordProofs(step.Attempt, key.Slice));
        _releases[key] = step.Attempt;
        if (step.Action is ReleaseAction.Drop or ReleaseAction.Complete) _releases.Remove(key);
        if (step.Action == ReleaseAction.Withdraw) world.Figures.TrimsWithdrawn++;
        if (step.Action == ReleaseAction.Complete) world.RemoveCopy(node, key.Slice);
        if (_releases.ContainsKey(key))
            world.Schedule(
                Math.Max(step.Attempt.DueMs, world.NowMs + world.Timings.PlanMs), ChurnEventKind.Release, key.Slice,
                key.Node);
    }

    private ReleaseStep GetNextStep(
        ChurnNode node, (int Slice, int Node) key, ReleaseAttempt release) =>
        new ReleaseProcedure(node.Id, world.Timings, world.Random).Advance(release, GetFacts(key), world.Now);

    private ReleaseInput GetFacts((int Slice, int Node) key) => new()
    {
        Target = world.Setting.Policy.Copies,
        Holders = [.. world.Slices[key.Slice].Holders.Where(h => h != key.Node).Select(h => world.Nodes[h])
            .OrderBy(n => n.Id).Select(n => new PeerReplica(n.Id, [], n.IsPresent))],
        Intents = [.. GetIntents(key.Slice).Where(i => i.Ticket.Node != world.Nodes[key.Node].Id)],
        Wanted = world.Slices[key.Slice].Present > TrimFloor,
        BlockedReason = world.IsCircuitBreakerOpen ? "circuit breaker is open" : null,
        Neighbours = Neighbours,
    };

    private IEnumerable<AnnouncedRelease> GetIntents(int slice) => world.Slices[slice].Holders
        .Where(h => _releases.TryGetValue((slice, h), out var r) && r.IsPending)
        .Select(h => new AnnouncedRelease(slice, _releases[(slice, h)].Ticket));

    /// <summary>Records a proof of possession from every running holder.</summary>
    private ReleaseAttempt RecordProofs(ReleaseAttempt release, int slice)
    {
        foreach (var holder in world.Slices[slice].Holders)
        {
            var pending = _releases.TryGetValue((slice, holder), out var own) && own.IsPending;
            release = ReleaseProcedure.RecordProof(
                release, world.Nodes[holder].Id,
                world.Nodes[holder].On ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.Offline,
                pending ? own!.Ticket.IssuedMs : 0);
        }
        return release;
    }
}
