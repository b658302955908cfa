using WeightSwarm.Control.Server;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Reports when each stored model was last re-read and checked against its hashes.</summary>
public sealed class ScrubStatusMapper(IStoredModelSource models, ScrubProgressTracker scrub) : IStatusSource
{
    /// <summary>
    /// Adds the scrub status of every model that has slices on this node, including slices that may be corrupt or
    /// are under repair.
    /// </summary>
    public Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        reply.Reads.AddRange(MapAll(only: null));
        return Task.CompletedTask;
    }

    /// <summary>Returns one model's scrub status; null if this node stores none of it.</summary>
    internal ModelReadInfo? Map(Hash256 model) => MapAll(model).FirstOrDefault();

    private IEnumerable<ModelReadInfo> MapAll(Hash256? only)
    {
        var folders = models.List().Where(model => (only is null || model.Key.Model == only) && !model.IsEmpty)
            .ToDictionary(model => model.Key, m => new FolderScrubStatus(m));
        (LocalModelKey? Key, FolderScrubStatus? Folder) current = default;
        scrub.VisitReadTimes(only, read =>
        {
            // This saves hashing the folder's path for each slice.
            if (!ReferenceEquals(current.Key, read.Key)) current = (read.Key, folders.GetValueOrDefault(read.Key));
            if (current.Folder is { } folder && folder.Model.Held.Contains(read.Slice))
                folder.OldestMs = Math.Min(
                    folder.OldestMs ?? long.MaxValue, Math.Max(read.VerifiedMs, read.ReadMs ?? 0));
        });
        Dictionary<Hash256, ModelReadInfo> infos = new(folders.Count);
        foreach (var (key, folder) in folders)
        {
            var info = Map(folder.Model, folder.OldestMs ?? 0);
            infos[key.Model] = infos.TryGetValue(key.Model, out var other) ? Combine(other, info) : info;
        }
        return infos.Values.OrderBy(info => info.Name, StringComparer.Ordinal);
    }

    private sealed record FolderScrubStatus(StoredModel Model)
    {
        /// <summary>When the least recently read slice was read, in Unix milliseconds; null if none is held.</summary>
        public long? OldestMs { get; set; }
    }

    private static ModelReadInfo Combine(ModelReadInfo one, ModelReadInfo other) => new(one)
    {
        Slices = one.Slices + other.Slices,
        SlicesDoubted = one.SlicesDoubted + other.SlicesDoubted,
        ReadMs = one.Slices == 0 ? other.ReadMs : other.Slices == 0 ? one.ReadMs : Math.Min(one.ReadMs, other.ReadMs),
    };

    private static ModelReadInfo Map(StoredModel model, long oldestMs) => new()
    {
        Name = model.Content.Entry.Model,
        Revision = model.Content.Entry.Revision,
        InfoHashV2 = model.Key.Model.ToString(),
        Slices = (uint)model.Held.Count,
        SlicesDoubted = (uint)(model.Suspect.Count + model.Repairing.Count),
        ReadMs = (ulong)oldestMs,
    };
}
