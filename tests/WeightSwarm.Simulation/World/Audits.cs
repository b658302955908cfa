using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Simulates audit challenges. The outcome follows from the holder's disk at that moment: a holder that advertises a
/// corrupt or missing slice sends wrong data. Nothing is hashed.
/// </summary>
internal sealed class Audits(SimWorld world)
{
    private const int ProofMs = 300, HashMs = 500;

    // A separate random source, so that audits do not affect other random draws.
    private readonly SplitMix64 _random = new(world.Seed ^ 0x6175_6469_7473);

    /// <summary>Challenges lost in transit, per thousand.</summary>
    public int LostPerMille { get; set; }

    /// <summary>Completed challenges by outcome.</summary>
    public SortedDictionary<ChallengeOutcome, long> Outcomes { get; } = [];

    /// <summary>Number of leaves that holders have proven.</summary>
    public long LeavesShown { get; private set; }

    /// <summary>Called when a challenge ends.</summary>
    public Action<SimNode, CopyKey, ChallengeOutcome>? Ended { get; set; }

    public void Challenge(SimNode asker, CoreOutput.RequestAudit ask)
    {
        var life = asker.Life;
        var (there, back) = (Way(), Way());
        world.In(there, () =>
        {
            var outcome = AnswerOf(asker, world.NodeOf(ask.Copy.Holder), ask.Copy);
            world.In(outcome == ChallengeOutcome.Offline ? ask.TimeoutMs - there : back, () =>
            {
                if (asker.Life == life) Tell(asker, ask, outcome);
            });
        });
    }

    private void Tell(SimNode asker, CoreOutput.RequestAudit ask, ChallengeOutcome outcome)
    {
        Outcomes[outcome] = Outcomes.GetValueOrDefault(outcome) + 1;
        if (outcome == ChallengeOutcome.Proven) LeavesShown += ask.Leaves;
        Ended?.Invoke(asker, ask.Copy, outcome);
        asker.Handle(new CoreInput.AuditEnded(
            ask.Copy, ask.Nonce, outcome, outcome == ChallengeOutcome.Failed ? "wrong data" : ""), EventKind.Audit);
    }

    private ChallengeOutcome AnswerOf(SimNode asker, SimNode holder, CopyKey copy)
    {
        if (!holder.Awake || !world.Net.Reaches(asker.Number, holder.Number) ||
            !holder.Disk.Reaches((copy.Model, copy.Slice)))
            return ChallengeOutcome.Offline;
        if (LostPerMille > 0 && (int)_random.NextBelow(1000) < LostPerMille) return ChallengeOutcome.Offline;
        if (Outsourcers.Contains(holder.Number)) return Fetched(holder, copy.Model, copy.Slice);
        if (holder.Faults.IsHidden(copy.Model, copy.Slice)) return ChallengeOutcome.Failed;
        var held = holder.Disk.Has(copy.Model, copy.Slice) &&
            holder.Core.Held.TryGetValue(copy.Model, out var slices) && slices.Contains(copy.Slice);
        return held ? ChallengeOutcome.Proven : ChallengeOutcome.NotHeld;
    }

    /// <summary>Completed timed challenges by outcome.</summary>
    public SortedDictionary<TimedOutcome, long> Timed { get; } = [];

    /// <summary>Nodes that respond with data fetched from others: correctly, but slowly.</summary>
    public SortedSet<int> Outsourcers { get; } = [];

    /// <summary>Returns an outsourcer's outcome. It can use any reachable holder, including the challenger.</summary>
    public ChallengeOutcome Fetched(SimNode outsourcer, Core.Common.Values.Hash256 model, int slice) =>
        world.Oracle.Holders(model, slice).Any(n => world.Nodes[n].Awake && world.Net.Reaches(n, outsourcer.Number))
            ? ChallengeOutcome.Proven : ChallengeOutcome.NotHeld;

    /// <summary>
    /// Simulates a timed hash. Nothing is hashed: the outcome follows from the two disks' contents and from whether the
    /// holder must first fetch the data.
    /// </summary>
    public void Time(SimNode asker, CoreOutput.RequestTimedHash ask)
    {
        var life = asker.Life;
        world.In(HashMs, () =>
        {
            var outcome = TimedOf(asker, world.NodeOf(ask.Copy.Holder), ask.Copy);
            world.In(outcome == TimedOutcome.Unknown ? ask.TimeoutMs : HashMs, () =>
            {
                if (asker.Life != life) return;
                Timed[outcome] = Timed.GetValueOrDefault(outcome) + 1;
                asker.Handle(new CoreInput.TimedEnded(ask.Copy, ask.Nonce, outcome), EventKind.Audit);
            });
        });
    }

    private TimedOutcome TimedOf(SimNode asker, SimNode holder, CopyKey copy)
    {
        if (!holder.Awake || !world.Net.Reaches(asker.Number, holder.Number)) return TimedOutcome.Unknown;
        if (!asker.Disk.Has(copy.Model, copy.Slice) || asker.Faults.IsHidden(copy.Model, copy.Slice))
            return holder.Disk.Has(copy.Model, copy.Slice) ? TimedOutcome.Different : TimedOutcome.Unknown;
        if (Outsourcers.Contains(holder.Number)) return TimedOutcome.Slow;
        if (holder.Faults.IsHidden(copy.Model, copy.Slice)) return TimedOutcome.Different;
        var held = holder.Disk.Has(copy.Model, copy.Slice) &&
            holder.Core.Held.TryGetValue(copy.Model, out var slices) && slices.Contains(copy.Slice);
        return held ? TimedOutcome.InTime : TimedOutcome.NotHeld;
    }

    private int Way() => 5 + (int)_random.NextBelow(ProofMs);
}
