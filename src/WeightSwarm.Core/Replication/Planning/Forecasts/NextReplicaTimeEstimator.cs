using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>An estimate of when an under-replicated model will get its next replica.</summary>
/// <param name="Bytes">Total size of the slices with the fewest replicas.</param>
/// <param name="BytesDone">Bytes of those slices that other nodes report as fetched.</param>
/// <param name="StartsInMs">Expected time until a node starts fetching. It is 0 if the fetch is running, due now or
/// queued behind other fetches, and negative if it is long overdue.</param>
/// <param name="EndsInMs">Time until completion at the rate so far, or null if it cannot be estimated yet.</param>
/// <param name="WaitReason">Explains the wait to users; empty if the fetch is running or already due.</param>
public sealed record NextReplicaTimeEstimate(
    long Bytes, long BytesDone, long StartsInMs, long? EndsInMs, string WaitReason)
{
    /// <summary>Whether another replica can still be expected, because its fetch is not long overdue.</summary>
    public bool IsExpected => StartsInMs >= 0;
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

    /// <summary>Estimates when a model gains a replica; null if it has enough, or none to copy from.</summary>
    public NextReplicaTimeEstimate? Estimate(ModelView model)
    {
        var counts = ColocatedSliceRange.Split(model, view)
            .SelectMany(run => Enumerable.Repeat(_counter.Count(model, run.First), run.Count)).ToList();
        var minCopies = counts.Select(count => count.Staying).DefaultIfEmpty(0).Min();
        if (counts.Count == 0 || counts.Exists(count => count.IsLost) || minCopies >= model.GetTarget(view.Policy))
            return null;
        var worst = Enumerable.Range(0, counts.Count).Where(slice => counts[slice].Staying == minCopies).ToList();
        var bytes = worst.Sum(model.Entry.GetSliceBytes);
        var claims = model.Claims
            .Where(claim => !claim.IsDisproved && view.Nodes.GetValueOrDefault(claim.Node) is not { IsCounted: false })
            .ToLookup(claim => claim.Slice);
        var best = worst.SelectMany(slice => claims[slice].OrderByDescending(claim => claim.ProgressPercent).Take(1))
            .ToList();
        return best.Count > 0 ? EstimateFromProgress(model.Entry, best, bytes)
            : IsQueued(model, worst[0])
                ? new NextReplicaTimeEstimate(bytes, 0, 0, null, "nodes with space are busy copying other parts")
            : EstimateStart(model, counts[worst[0]], bytes);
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
        .. view.Watched.SelectMany(model => model.Claims)
            .Where(claim => !claim.IsDisproved
                && now.MonotonicMs - claim.ProgressAtMs <= view.Policy.Timings.U0.ClaimTtlMs)
            .Select(claim => claim.Node).Distinct().Select(id => view.Nodes.GetValueOrDefault(id))
            .OfType<NodeView>()
            .Where(node => node is { AbsentSinceMs: null, Draining: false, AcceptsNothingNew: false })
            .Where(node => !node.BreaksClaims),
    ];

    private NextReplicaTimeEstimate EstimateFromProgress(CatalogueEntry entry, List<FetchClaim> claims, long bytes)
    {
        var done = claims.Sum(claim => entry.GetSliceBytes(claim.Slice) * claim.ProgressPercent / 100);
        var tookMs = now.MonotonicMs - claims.Min(claim => claim.StartedMs);
        return new NextReplicaTimeEstimate(
            bytes, done, 0, done == 0 ? null : (long)((double)tookMs * (bytes - done) / done), "");
    }

    /// <summary>Estimates when a fetch will start, given that nodes wait after startup and before a repair.</summary>
    private NextReplicaTimeEstimate EstimateStart(ModelView model, SliceReplicaCount count, long bytes)
    {
        var timings = view.Policy.Timings;
        var waits = timings.GetFetchDelays(count.Urgency);
        var holders = model.Holders.Where(holder => !holder.Verified.IsEmpty).Select(holder => holder.Node)
            .ToImmutableSortedSet();
        var started = view.Nodes.Values
            .Where(node => node is { AbsentSinceMs: null, DonatedBytes: > 0 } && !holders.Contains(node.Id))
            .Select(node => node.StartedMs).DefaultIfEmpty(0).Min();
        var quietUntil = started + timings.StartupQuietMs;
        var due = Math.Max(model.AddedMs + waits.ConfirmMs, quietUntil) + waits.StepMs + 2 * timings.PlanMs;
        // Allow for a node that has started since then and is not known yet.
        if (now.UnixMs >= due + timings.StartupQuietMs) return new NextReplicaTimeEstimate(bytes, 0, -1, null, "");
        return new NextReplicaTimeEstimate(bytes, 0, Math.Max(0, due - now.UnixMs), null, now.UnixMs >= due ? ""
            : now.UnixMs < quietUntil ? "the other nodes have just started and are still finding each other"
            : "the other nodes are deciding which of them will make the copy");
    }
}
