using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>
/// Keeps the low-space rule from deleting slices whose blocks would stay in use: by a snapshot, a reflink, or a hard
/// link. <see cref="UnfreedSpaceTracker"/> covers the file systems that do not reveal this beforehand.
/// </summary>
internal sealed class SharedDataFilter(ReplicaTable table, UnfreedSpaceTracker unfreed)
{
    private readonly Dictionary<Guid, Survey> _surveys = [];

    private enum Sharing
    {
        None,
        /// <summary>With other models in the donated folder: the space is freed when the last of them goes.</summary>
        Inside,
        Outside,
    }

    /// <summary>A survey of one donated folder. <c>Previous</c> applies while it runs.</summary>
    private sealed record Survey(
        Task<Dictionary<(Hash256, int), Sharing>?> Task, long StartedMs, Dictionary<(Hash256, int), Sharing>? Previous)
    {
        public Dictionary<(Hash256, int), Sharing>? Result => Task.IsCompleted ? Task.Result : Previous;
    }

    /// <summary>
    /// Restricts a low-space request to the slices whose deletion frees space; other requests are unchanged. The folder
    /// is surveyed in the background every <paramref name="intervalMs"/>, and nothing is requested before the first
    /// result. Call on every poll, with null if there is no request.
    /// </summary>
    public FreeUpSpaceRequest? Apply(Guid donation, FreeUpSpaceRequest? demand, long nowMs, long intervalMs)
    {
        if (demand is not { Reason: ReleaseReason.LowSpace, From.IsEmpty: false })
        {
            _surveys.Remove(donation);
            unfreed.SharedBytes.TryRemove(donation, out _);
            return demand;
        }
        if (!_surveys.TryGetValue(donation, out var survey)
            || survey.Task.IsCompleted && nowMs - survey.StartedMs >= intervalMs)
            _surveys[donation] = survey = new Survey(
                RunAsync(table.ListFolders(donation).ConvertAll(each => each.Replica.GetSnapshot(each.Folder))), nowMs,
                survey?.Result);
        if (survey.Result is not { } found) return null;
        var slices = demand.From.SelectMany(held => held.Value.Slices.Select(slice => (Model: held.Key, Slice: slice)))
            .ToLookup(slice => found.GetValueOrDefault(slice));
        // Deleting only some of the models that share a file frees nothing, so that must not cost a last copy.
        var chosen = slices.Contains(Sharing.None) ? Sharing.None : Sharing.Inside;
        unfreed.SharedBytes[donation] = chosen == Sharing.None ? 0
            : slices.SelectMany(kind => kind).Sum(each => table.Models[each.Model].Entry.GetSliceBytes(each.Slice));
        return demand with
        {
            DeadlineUnixMs = chosen == Sharing.None ? demand.DeadlineUnixMs : null,
            From = slices[chosen].GroupBy(each => each.Model, each => each.Slice)
                .ToImmutableSortedDictionary(model => model.Key, model => SliceSet.Create(model)),
        };
    }

    /// <summary>Returns how each held slice mostly shares its bytes; null if the disk hangs.</summary>
    private static async Task<Dictionary<(Hash256, int), Sharing>?> RunAsync(List<StoredModel> models)
    {
        List<StoredRange> ranges = [];
        try
        {
            foreach (var model in models)
                foreach (var slice in model.Held.Slices)
                    ranges.AddRange(await model.Disk.RunAsync(() => ModelFolderInspector
                        .ListRanges(model, slice).Select(range => Read(model.Key.Model, range)).OfType<StoredRange>()
                        .ToList()));
        }
        catch (VolumeNotRespondingException)
        {
            return null;
        }
        var linksInside = ranges.DistinctBy(each => each.Range.Path).CountBy(each => each.File.Inode).ToDictionary();
        Sharing Classify(StoredRange each) => each.IsShared || each.File.Links > linksInside[each.File.Inode]
            ? Sharing.Outside : each.File.Links > 1 ? Sharing.Inside : Sharing.None;
        return ranges.GroupBy(each => (each.Model, each.Range.Slice)).ToDictionary(
            slice => slice.Key,
            slice => slice.GroupBy(Classify).MaxBy(kind => kind.Sum(each => each.Range.End - each.Range.Start))!.Key);
    }

    private static StoredRange? Read(Hash256 model, SliceFileRange range)
    {
        try
        {
            if (DiskFiles.ReadMetadata(range.Path) is not { Kind: FileKind.File } file) return null;
            using var handle = DiskFiles.Open(range.Path);
            return new StoredRange(model, range, file, SparseFiles.IsShared(handle, range.Start, range.End));
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The scrub reports unreadable files.
            return null;
        }
    }

    private sealed record StoredRange(Hash256 Model, SliceFileRange Range, FileMetadata File, bool IsShared);
}
