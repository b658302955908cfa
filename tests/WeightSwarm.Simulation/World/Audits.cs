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
    private const int ProofMs = 300;

    // A separate random source, so that audits do not affect other random draws.
    private readonly SplitMix64 _random = new(world.Seed ^ 0x6175_6469_7473);

    /// <summary>Challenges lost in transit, per thousand.</summary>
    public int LostPerMille { get; set; }

    /// <summary>Completed challenges by outcome.</summary>
    public SortedDictionary<StorageChallengeOutcome, long> Outcomes { get; } = [];

    /// <summary>Number of leaves that holders have proven.</summary>
    public long LeavesProven { get; private set; }

    /// <summary>Called when a challenge ends.</summary>
    public Action<SimNode, ReplicaKey, StorageChallengeOutcome>? Ended { get; set; }

    public void Challenge(SimNode challenger, CoreOutput.AuditChallengeRequest request)
    {
        var incarnation = challenger.Incarnation;
        var (there, back) = (NextDelayMs(), NextDelayMs());
        world.In(there, () =>
        {
            var holder = world.GetNode(request.Copy.Holder);
            var isSent = holder.Awake && world.Net.CanExchange(challenger.Number, holder.Number)
                && world.Net.CanConnect(challenger.Number, holder.Number);
            var outcome = isSent ? GetOutcome(holder, request.Copy) : StorageChallengeOutcome.Offline;
            world.In(outcome == StorageChallengeOutcome.Offline ? request.TimeoutMs - there : back, () =>
            {
                if (challenger.Incarnation == incarnation) Complete(challenger, request, outcome, isSent);
            });
        });
    }

    private void Complete(
        SimNode challenger, CoreOutput.AuditChallengeRequest request, StorageChallengeOutcome outcome, bool wasSent)
    {
        Outcomes[outcome] = Outcomes.GetValueOrDefault(outcome) + 1;
        if (outcome == StorageChallengeOutcome.Proven) LeavesProven += request.Leaves;
        Ended?.Invoke(challenger, request.Copy, outcome);
        var fault = outcome == StorageChallengeOutcome.Failed ? "wrong data" : "";
        challenger.Handle(
            new CoreInput.AuditEnded(request.Copy, request.Nonce, outcome, fault) { WasSent = wasSent },
            EventKind.Audit);
    }

    private StorageChallengeOutcome GetOutcome(SimNode holder, ReplicaKey copy)
    {
        if (holder.IsSilent || !holder.Disk.IsAvailable((copy.Model, copy.Slice)))
            return StorageChallengeOutcome.Offline;
        if (holder.IsPaused) return StorageChallengeOutcome.Unknown;
        if (LostPerMille > 0 && (int)_random.NextBelow(1000) < LostPerMille) return StorageChallengeOutcome.Offline;
        if (Outsourcers.Contains(holder.Number)) return GetOutsourcedOutcome(holder, copy.Model, copy.Slice);
        if (holder.Faults.IsUndetected(copy.Model, copy.Slice)) return StorageChallengeOutcome.Failed;
        var held = holder.Disk.Has(copy.Model, copy.Slice) &&
            holder.Core.Held.TryGetValue(copy.Model, out var slices) && slices.Contains(copy.Slice);
        return held ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.NotHeld;
    }

    /// <summary>Nodes that respond with data fetched from others.</summary>
    public SortedSet<int> Outsourcers { get; } = [];

    /// <summary>Returns an outsourcer's outcome. It can use any reachable holder, including the challenger.</summary>
    public StorageChallengeOutcome GetOutsourcedOutcome(
        SimNode outsourcer, Core.Common.Values.Hash256 model, int slice) =>
        world.Oracle.GetHolders(model, slice)
            .Any(n => world.Nodes[n].Awake && world.Net.CanExchange(n, outsourcer.Number))
            ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.NotHeld;

    private int NextDelayMs() => 5 + (int)_random.NextBelow(ProofMs);
}
