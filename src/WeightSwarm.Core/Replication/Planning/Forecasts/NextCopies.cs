using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>The next copy of a model that has too few, as far as one node can tell.</summary>
/// <param name="Bytes">Of the slices that have the fewest copies.</param>
/// <param name="BytesDone">Of these, what others say they have fetched.</param>
/// <param name="BeginsInMs">Until a node begins with it, as a rule; 0: one does, or is about to; below 0: one should
/// have begun long ago.</param>
/// <param name="EndsInMs">Until it is whole, if it goes on as it did; null: nobody can tell yet.</param>
/// <param name="WaitsFor">Why nobody has begun, in words for people; empty where one has, or should have.</param>
public sealed record NextCopy(long Bytes, long BytesDone, long BeginsInMs, long? EndsInMs, string WaitsFor)
{
    /// <summary>Whether one is on its way, or will be in time.</summary>
    public bool IsExpected => BeginsInMs >= 0;
}

/// <summary>
/// Tells when models get their next copy: of a fetch that goes on by how it went, and before that by the waits that
/// every node keeps to. Whether any node is there that may take it is up to <see cref="Selection.Unwanted"/>. Serves
/// one view at one moment, and one thread.
/// </summary>
public sealed class NextCopies(SwarmView view, Instant now)
{
    private readonly SliceCounter _counter = new(view, now);

    /// <summary>Of one model; null when it has the copies that are wanted, and when there is none to copy.</summary>
    public NextCopy? Of(ModelView model)
    {
        var counts = Enumerable.Range(0, model.Entry.Slices).Select(slice => _counter.Count(model, slice)).ToList();
        var fewest = counts.Select(count => count.Durable).DefaultIfEmpty(0).Min();
        if (fewest == 0 || fewest >= model.Target(view.Policy)) return null;
        var worst = Enumerable.Range(0, counts.Count).Where(slice => counts[slice].Durable == fewest).ToList();
        var bytes = worst.Sum(model.Entry.SliceBytes);
        var claims = model.Claims.Where(claim => !claim.IsDisproved).ToLookup(claim => claim.Slice);
        var best = worst.SelectMany(slice => claims[slice].OrderByDescending(claim => claim.ProgressPercent).Take(1))
            .ToList();
        return best.Count > 0 ? Underway(model.Entry, best, bytes) : Awaited(model, counts[worst[0]], bytes);
    }

    private NextCopy Underway(Entry entry, List<SliceClaim> claims, long bytes)
    {
        var done = claims.Sum(claim => entry.SliceBytes(claim.Slice) * claim.ProgressPercent / 100);
        var tookMs = now.MonotonicMs - claims.Min(claim => claim.BeganMs);
        return new NextCopy(bytes, done, 0, done == 0 ? null : (long)((double)tookMs * (bytes - done) / done), "");
    }

    /// <summary>A node that has just started judges nobody, and all make sure before they act.</summary>
    private NextCopy Awaited(ModelView model, SliceCount count, long bytes)
    {
        var pace = view.Policy.Pace;
        var waits = pace.Take(count.Urgency);
        var holders = model.Holders.Where(holder => !holder.Verified.IsEmpty).Select(holder => holder.Node)
            .ToImmutableSortedSet();
        var started = view.Nodes.Values
            .Where(node => node is { AbsentSinceMs: null, DonatedBytes: > 0 } && !holders.Contains(node.Id))
            .Select(node => node.StartedMs).DefaultIfEmpty(0).Min();
        var quietUntil = started + pace.StartupQuietMs;
        var due = Math.Max(model.AddedMs + waits.ConfirmMs, quietUntil) + waits.StepMs + 2 * pace.PlanMs;
        // One that has started since is not known to have done so yet.
        if (now.UnixMs >= due + pace.StartupQuietMs) return new NextCopy(bytes, 0, -1, null, "");
        return new NextCopy(bytes, 0, Math.Max(0, due - now.UnixMs), null, now.UnixMs >= due ? ""
            : now.UnixMs < quietUntil ? "the other nodes have just started, and first look who is there"
            : "the other nodes first agree who takes it");
    }
}
