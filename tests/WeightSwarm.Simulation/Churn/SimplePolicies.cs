using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// The naive policy: keep the target number of replicas online. A replica is replaced as soon as it goes offline, and a
/// surplus is deleted immediately. An all-seeing coordinator applies it, so only the rule itself is measured.
/// </summary>
internal sealed class EagerPolicy(ChurnWorld world) : ChurnPolicy(world)
{
    private readonly SortedSet<int> _scheduled = [];
    private readonly TopCandidates _front = new(64);

    public override string Name => "at once";
    public override int StepPercent => 50;

    public override void OnSliceChanged(int slice)
    {
        var state = World.Slices[slice];
        if (state.IsLost || (CountCopies(state) >= Target && state.Present <= Target)) return;
        if (_scheduled.Add(slice)) World.Schedule(World.NowMs, ChurnEventKind.Evaluate, slice);
    }

    private static int CountCopies(ChurnSlice slice) => slice.Online + slice.Claims.Count;

    public override void OnEvent(ScheduledEvent scheduled)
    {
        var number = scheduled.Subject;
        _scheduled.Remove(number);
        var slice = World.Slices[number];
        var digest = World.Catalogue.GetOrderDigest(number);
        while (slice.Present > Target && slice.Holders.Exists(h => World.Nodes[h].On)) DeleteOne(slice, number);
        if (slice.Holders.Count > 0) Fill(slice, number, digest);
        if (CountCopies(slice) < Target && !slice.IsLost && _scheduled.Add(number))
            World.Schedule(World.NowMs + ChurnSettings.Hour, ChurnEventKind.Evaluate, number);
    }

    private void DeleteOne(ChurnSlice slice, int number)
    {
        // Delete the replica on the node that came back last.
        var last = slice.Holders.Where(h => World.Nodes[h].On).MaxBy(h => World.Nodes[h].OnSinceMs);
        _scheduled.Add(number);
        World.RemoveCopy(World.Nodes[last], number);
        _scheduled.Remove(number);
    }

    private void Fill(ChurnSlice slice, int number, ulong digest)
    {
        if (CountCopies(slice) >= Target) return;
        _front.Clear();
        foreach (var candidate in World.Present)
        {
            var node = World.Nodes[candidate];
            if (!node.On || node.FreeBytes < ChurnSettings.SliceBytes || node.Fetching.Count >= 4) continue;
            if (!slice.Holders.Contains(candidate) && !slice.Claims.Exists(c => c.Fetcher == candidate))
                _front.Add(RendezvousHashing.ComputeScore(digest, node.Digest, 1), candidate);
        }
        foreach (var candidate in _front.Nodes.ToArray())
        {
            if (CountCopies(slice) >= Target) break;
            World.Transfers.Fetch(World.Nodes[candidate], number, 0, RepairUrgency.BelowTarget, World.NowMs);
        }
    }
}

/// <summary>
/// The node with the most free space fetches. The grace period is the daemon's, and nothing is deleted. Each node knows
/// its own free space, but for some others only the last reported value. Views therefore differ: several nodes may rank
/// themselves first, and without claims none sees the others start.
/// </summary>
internal sealed class FreeSpacePolicy(ChurnWorld world) : ChurnPolicy(world)
{
    /// <summary>Number of nodes with the most free space to consider; no other node can rank itself first.</summary>
    private const int MaxCandidates = 64;
    private readonly SortedSet<int> _scheduled = [];

    public override string Name => "by free space";
    public override int StepPercent => 50;

    public override void OnSliceChanged(int slice)
    {
        if (World.Slices[slice].IsLost || World.Slices[slice].Durable >= Target) return;
        if (_scheduled.Add(slice)) World.Schedule(World.NowMs + World.Timings.PlanMs, ChurnEventKind.Evaluate, slice);
    }

    public override void OnEvent(ScheduledEvent scheduled)
    {
        var number = scheduled.Subject;
        _scheduled.Remove(number);
        var slice = World.Slices[number];
        var need = Target - slice.Durable;
        if (need <= 0 || slice.IsLost || slice.Holders.Count == 0) return;
        var candidates = World.Present.Select(n => World.Nodes[n])
            .Where(n => n.On && n.FreeBytes >= ChurnSettings.SliceBytes && !slice.Holders.Contains(n.Number))
            .OrderByDescending(n => Math.Max(n.FreeBytes, n.ReportedFreeBytes)).ThenBy(n => n.Number)
            .Take(MaxCandidates).ToList();
        var fetchers = candidates.Where(
            n => candidates.Count(other => other != n && GetBelievedFreeBytes(n, other) > n.FreeBytes) < need);
        foreach (var fetcher in fetchers.ToList())
            if (fetcher.Fetching.Count < 4 && !slice.Claims.Exists(c => c.Fetcher == fetcher.Number))
                World.Transfers.Fetch(fetcher, number, 0, RepairUrgency.BelowTarget, World.NowMs);
        // Level-triggered like the daemon's policy: if a fetch fails, another node eventually takes over.
        if (_scheduled.Add(number)) World.Schedule(World.NowMs + ChurnSettings.Hour, ChurnEventKind.Evaluate, number);
    }

    private static long GetBelievedFreeBytes(ChurnNode viewer, ChurnNode other) =>
        (SplitMix64.Mix(viewer.Digest ^ other.Digest) & 1) == 0 ? other.FreeBytes : other.ReportedFreeBytes;
}
