using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Simulation.Churn;

/// <summary>Base of the policies that count replicas, cancel fetches and time passes by the daemon's rules.</summary>
internal abstract class RepairPolicy(ChurnWorld world) : ChurnPolicy(world)
{
    /// <summary>Tallies a slice as Core does, optionally ignoring one node's claim.</summary>
    public SliceReplicaTally GetTally(int number, int without = -1)
    {
        var slice = World.Slices[number];
        var copies = new ReplicaCounts(
            Target, slice.Durable, slice.Recent, slice.Online, 0, slice.Durable, slice.Recent)
        {
            Correlated = slice.InCorrelatedFailure,
            Sleeping = slice.Recent == slice.Online ? 0 : slice.Holders.Count(holder => World.Nodes[holder].IsSleeping),
        };
        var timeout = World.Timings.GetFetchDelays(ReplicaDeficitCalculator.GetClass(copies)).ClaimTtlMs;
        var claims = 0;
        foreach (var claim in slice.Claims)
            if (claim.Fetcher != without && IsValid(claim, timeout))
                claims++;
        var claimed = copies with { Claims = claims };
        var (need, before) =
            (ReplicaDeficitCalculator.ComputeNeed(claimed), ReplicaDeficitCalculator.ComputeNeed(copies));
        return new SliceReplicaTally(
            claimed, need, before, ReplicaDeficitCalculator.GetUrgency(claimed, need, slice.Durable),
            ReplicaDeficitCalculator.GetUrgency(copies, before, slice.Durable), slice.Holders.Count, slice.Present, 0);
    }

    /// <summary>A claim makes progress as long as bytes flow, however slowly.</summary>
    private bool IsValid(Transfer claim, long timeoutMs) => World.Nodes[claim.Fetcher].IsPresent &&
        (claim.Source >= 0 || World.NowMs - claim.ProgressAtMs <= timeoutMs);

    public override bool IsStillWanted(Transfer transfer)
    {
        if (transfer.Percent >= 90) return true;
        var tally = GetTally(transfer.Slice, transfer.Fetcher);
        var better = World.Slices[transfer.Slice].Claims.Count(c => c.Fetcher != transfer.Fetcher &&
            World.Nodes[c.Fetcher].IsPresent && c.Score < transfer.Score);
        return better < tally.NeedBeforeClaims;
    }

    /// <summary>Schedules a node's first regular pass at or after the given time.</summary>
    protected void Wake(ChurnNode node, long fromMs)
    {
        if (fromMs == long.MaxValue) return;
        var minute = World.Timings.PlanMs;
        var pass = fromMs + ((node.PassPhaseMs - fromMs) % minute + minute) % minute;
        if (pass <= World.NowMs) pass += minute;
        WakeAt(node, pass);
    }

    /// <summary>Earliest time for an extra pass. A last replica does not wait for the regular one.</summary>
    protected long GetEarliestPassMs(ChurnNode node) =>
        Math.Max(World.NowMs + World.Timings.TickMs, node.LastPassMs + World.Timings.LastCopy.StepMs / 2);

    /// <summary>Schedules a pass at an exact time, unless an earlier one is scheduled.</summary>
    protected void WakeAt(ChurnNode node, long pass)
    {
        if (pass >= node.NextPassMs) return;
        node.NextPassMs = pass;
        World.Schedule(pass, ChurnEventKind.Pass, node.Number);
    }
}
