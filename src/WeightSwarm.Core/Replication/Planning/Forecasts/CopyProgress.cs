using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Core.Replication.Planning.Forecasts;

/// <summary>The progress of this node's copy of a whole model.</summary>
/// <param name="BytesDone">How much of the model is here.</param>
/// <param name="BytesLeft">How much more this node is expected to fetch, which may not complete its copy.</param>
/// <param name="BytesPerSecond">The rate of the last minutes; 0 if it is not known.</param>
public readonly record struct CopyProgress(long BytesDone, long BytesLeft, long BytesPerSecond)
{
    /// <summary>
    /// Expects this node to finish its running fetches, and to continue with the slices that lack replicas, or with all
    /// of a pinned model, as far as its space allows.
    /// </summary>
    /// <param name="entry">The model.</param>
    /// <param name="getPercent">Returns how much of a held or running slice is here; null for any other slice.</param>
    /// <param name="isPinned">Whether the owner wants a whole copy.</param>
    /// <param name="counter">Counts the replicas; null outside a network.</param>
    public static CopyProgress Measure(
        CatalogueEntry entry, Func<int, int?> getPercent, bool isPinned, SliceReplicaCounter? counter)
    {
        var model = counter?.Nodes.View.Find(entry.ModelId);
        if (model?.Entry.Slices != entry.Slices) model = null;
        var (done, started, queued) = (0L, 0L, 0L);
        bool IsNeeded(int slice) => model is not null && NeedsCopy(counter!.Count(model, slice));
        for (var slice = 0; slice < entry.Slices; slice++)
        {
            var bytes = entry.GetSliceBytes(slice);
            if (getPercent(slice) is { } percent) (done, started) = (done + bytes * percent / 100, started + bytes);
            else if (isPinned || IsNeeded(slice)) queued += bytes;
        }
        var rate = 0L;
        if (model is not null && counter?.Nodes is { View: var view, Now: var now })
        {
            var free = view.FindMember(view.Self)?.FreeBytes ?? 0;
            if (!ModelFetchProgress.MayFit(queued, free)) queued = free;
            rate = FetchRateMeter.GetBytesPerSecond(view, model, view.Self, now);
        }
        var bytesDone = ToFileBytes(entry, done);
        return new CopyProgress(bytesDone, ToFileBytes(entry, started + queued) - bytesDone, rate);
    }

    /// <summary>Converts bytes of slices, which count whole blocks, to a share of the model's size.</summary>
    internal static long ToFileBytes(CatalogueEntry entry, long sliceBytes) => (long)((Int128)sliceBytes * entry.Bytes
        / Math.Max(1, ModelFetchProgress.GetBytes(entry, Enumerable.Range(0, entry.Slices))));

    private static bool NeedsCopy(SliceReplicaCount count) =>
        count.Need > 0 || count.Staying + count.Claims < count.Target;
}
