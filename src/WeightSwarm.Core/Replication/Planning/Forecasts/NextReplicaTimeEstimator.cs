using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>An estimate of when an under-replicated model will get its next replica.</summary>
/// <param name="Bytes">The size of the model.</param>
/// <param name="BytesDone">How much of it has that replica already, or is reported as fetched.</param>
/// <param name="StartsInMs">Expected time until a node starts fetching. It is 0 if the fetch is running, due now or
/// queued behind other fetches, and negative if it is long overdue.</param>
/// <param name="EndsInMs">Time until completion at the recent rate, or null if it cannot be estimated yet.</param>
/// <param name="WaitReason">Explains the wait to users; empty if the fetch is running or already due.</param>
public sealed record NextReplicaTimeEstimate(
    long Bytes, long BytesDone, long StartsInMs, long? EndsInMs, string WaitReason)
{
    /// <summary>Whether another replica can still be expected, because its fetch is not long overdue.</summary>
    public bool IsExpected => StartsInMs >= 0;

    /// <summary>Whether a node is fetching the replica.</summary>
    public bool IsRunning { get; init; }

    /// <summary>Time until the model meets its target; null unless every missing replica is advancing.</summary>
    public long? TargetInMs { get; init; }
}

/// <summary>
/// Estimates when models get their next replica. Uses the rate of a running fetch if there is one, and otherwise the
/// time that nodes wait before starting one. To find out whether any node can store the replica, use
/// <see cref="Selection.UnplaceableSliceFinder"/>. Valid for one snapshot of the network at one time. Not thread-safe.
/// </summary>
public sealed class NextReplicaTimeEstimator(SwarmView view, Instant now)
{
    private readonly SliceReplicaCounter _counter = new(view, now);
    private List<NodeView>? _busy;

    /// <summary>A fetching node's bytes per second, and the bytes that it lacks of under-replicated slices.</summary>
    private readonly record struct Fetcher(long Rate, long BytesLeft);

    /// <summary>Estimates when a model gains a replica; null if it has enough, or none to copy from.</summary>
    public NextReplicaTimeEstimate? Estimate(ModelView model)
    {
        var counts = ColocatedSliceRange.Split(model, view)
            .SelectMany(run => Enumerable.Repeat(_counter.Count(model, run.First), run.Count)).ToList();
        var minCopies = counts.Select(count => count.Staying).DefaultIfEmpty(0).Min();
        if (counts.Count == 0 || counts.Exists(count => count.IsLost) || minCopies >= model.GetTarget(view.Policy))
            return null;
        var worst = Enumerable.Range(0, counts.Count).Where(slice => counts[slice].Staying == minCopies).ToList();
        var claims = model.Claims
            .Where(claim => !claim.IsDisproved && view.Nodes.GetValueOrDefault(claim.Node) is not { IsCounted: false })
            .ToList();
        var open = claims.Where(claim => !model.IsStoredOn(claim.Node, claim.Slice)).ToLookup(claim => claim.Slice);
        var left = worst.Sum(slice => GetBytesLeft(model, slice, open[slice]));
        var done = model.Entry.Bytes - CopyProgress.ToFileBytes(model.Entry, left);
        var copy = new NextReplicaTimeEstimate(model.Entry.Bytes, done, 0, null, "");
        var fetchers = ListFetchers(model, counts, claims, open);
        if (fetchers.Count == 0 && !worst.Exists(open.Contains))
            return !IsQueued(model, worst[0]) ? EstimateStart(model, counts[worst[0]], copy)
                : copy with { WaitReason = "nodes with space are busy copying other parts" };
        copy = copy with { IsRunning = true };
        if (fetchers.Count == 0) return copy;
        // Nodes that fetch different slices complete the next replica together.
        var jointRate = fetchers.Sum(fetcher => fetcher.Rate) * worst.Count(open.Contains)
            / Math.Max(1, open.Sum(slice => slice.Count()));
        var endMs = ProgressRate.EstimateMs(left, Math.Max(jointRate, fetchers.Max(fetcher => fetcher.Rate)));
        var missing = model.GetTarget(view.Policy) - minCopies;
        return copy with { EndsInMs = endMs, TargetInMs = missing == 1 ? endMs : EstimateCopies(fetchers, missing) };
    }

    /// <summary>Whether a node that could take a model slice is working through other fetches.</summary>
    internal bool IsQueued(ModelView model, int slice) => (_busy ??= FindBusyNodes()).Exists(node =>
        node.FreeBytes >= model.Entry.GetSliceBytes(slice) && node.Declines.FindMatchingRule(model.Entry) is null
        && !model.IsStoredOn(node.Id, slice));

    /// <summary>
    /// Lists the nodes that have recently started or advanced a fetch. "Recently" means within the shortest timeout
    /// after which a fetch counts as stalled.
    /// </summary>
    private List<NodeView> FindBusyNodes() =>
    [
        .. view.Models.SelectMany(model => model.Claims)
            .Where(claim => !claim.IsDisproved
                && now.MonotonicMs - claim.ProgressAtMs <= view.Policy.Timings.LastCopy.ClaimTtlMs)
            .Select(claim => claim.Node).Distinct().Select(id => view.Nodes.GetValueOrDefault(id))
            .OfType<NodeView>()
            .Where(node => node is { IsAway: false, Draining: false, AcceptsNothingNew: false })
            .Where(node => !node.BreaksClaims),
    ];

    private static long GetBytesLeft(ModelView model, int slice, IEnumerable<FetchClaim> claims) =>
        model.Entry.GetSliceBytes(slice) * (100 - (claims.Max(claim => (int?)claim.ProgressPercent) ?? 0)) / 100;

    /// <summary>
    /// Lists the nodes whose copies are advancing, even if they are between two slices. Returns none if their space
    /// cannot complete a copy, because their rates then say nothing about its end.
    /// </summary>
    private List<Fetcher> ListFetchers(
        ModelView model, List<SliceReplicaCount> counts, List<FetchClaim> claims, ILookup<int, FetchClaim> open)
    {
        List<Fetcher> fetchers = [];
        var space = 0L;
        foreach (var node in claims.Select(claim => claim.Node).Distinct())
        {
            var rate = FetchRateMeter.GetBytesPerSecond(view, model, node, now);
            var left = Enumerable.Range(0, counts.Count)
                .Where(slice => counts[slice].Staying < counts[slice].Target && !model.IsStoredOn(node, slice))
                .Sum(slice => GetBytesLeft(model, slice, open[slice].Where(claim => claim.Node == node)));
            if (rate == 0 || left == 0) continue;
            fetchers.Add(new Fetcher(rate, left));
            var reserved = open.Where(slice => slice.Any(claim => claim.Node == node)).Select(slice => slice.Key);
            space += Math.Min(left, view.FindMember(node)?.FreeBytes ?? 0)
                + ModelFetchProgress.GetBytes(model.Entry, reserved);
        }
        return fetchers.Exists(fetcher => ModelFetchProgress.MayFit(fetcher.BytesLeft, space)) ? fetchers : [];
    }

    /// <summary>Returns the time until this many nodes have finished; null if fewer are fetching.</summary>
    private static long? EstimateCopies(List<Fetcher> fetchers, int copies) => fetchers
        .Select(fetcher => ProgressRate.EstimateMs(fetcher.BytesLeft, fetcher.Rate))
        .Where(ms => ms is not null).Order().ElementAtOrDefault(copies - 1);

    /// <summary>Estimates when a fetch will start, given that nodes wait after startup and before a repair.</summary>
    private NextReplicaTimeEstimate EstimateStart(
        ModelView model, SliceReplicaCount count, NextReplicaTimeEstimate copy)
    {
        var timings = view.Policy.Timings;
        var waits = timings.GetFetchDelays(count.Urgency);
        var holders = model.Holders.Where(holder => !holder.Verified.IsEmpty).Select(holder => holder.Node)
            .ToImmutableSortedSet();
        var started = view.Nodes.Values
            .Where(node => node is { IsAway: false, DonatedBytes: > 0 } && !holders.Contains(node.Id))
            .Select(node => node.StartedMs).DefaultIfEmpty(0).Min();
        var quietUntil = started + timings.StartupQuietMs;
        var due = Math.Max(model.AddedMs + waits.ConfirmMs, quietUntil) + waits.StepMs + 2 * timings.PlanMs;
        // Allow for a node that has started since then and is not known yet.
        if (now.UnixMs >= due + timings.StartupQuietMs) return copy with { StartsInMs = -1 };
        var reason = now.UnixMs >= due ? ""
            : now.UnixMs < quietUntil ? "the other nodes have just started and are still finding each other"
            : "the other nodes are deciding which of them will make the copy";
        return copy with { StartsInMs = Math.Max(0, due - now.UnixMs), WaitReason = reason };
    }
}
