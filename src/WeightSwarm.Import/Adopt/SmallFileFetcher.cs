using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;


namespace WeightSwarm.Import.Adopt;

/// <summary>Fetches the files that a cache lacks, without waiting for sources that are known to be absent.</summary>
public sealed class SmallFileFetcher(
    ModelReaderFactory readers, SwarmHandle swarm, OriginRegistry origins, StateFolder state, Clock clock)
{
    private const UnixFileMode Mode0644 =
        UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>
    /// Writes those of a model's files to a folder that a node or, if allowed, the origin can supply now. Each is
    /// verified in memory, and an intact file that is already there is kept. Returns why others are missing, or an
    /// empty string.
    /// </summary>
    /// <exception cref="CommandException">The folder's disk is nearly full, or faulty.</exception>
    internal async Task<string> FetchAsync(
        ModelContent content, ImmutableArray<ManifestFile> files, string folder, bool mayUseOrigin,
        CancellationToken cancellation)
    {
        files = files.RemoveAll(file => DiskFiles.HasHash(Path.Combine(folder, file.Path), file.Bytes, file.Sha256));
        if (files.IsEmpty) return "";
        ContentAddressedStore.RequireSpace(folder, files.Sum(file => file.Bytes), "the small files that a cache lacks");
        // The node may have kept them from an earlier cache, whose weights are gone.
        var kept = ModelSymlinkFolders.GetPath(state, content.Entry.ModelId);
        HashSet<ManifestFile> wanted = [];
        foreach (var file in files)
            if ((DiskFiles.TryRead(Path.Combine(kept, file.Path), file.Bytes) ?? []) is var bytes
                && Hash256.Compute(bytes) == file.Sha256) Save(content, folder, file, bytes);
            else wanted.Add(file);

        var offline = content.SelectFilesIn(await GetOfflineSlicesAsync(content.Entry, cancellation), [.. wanted]);
        var asksOrigin = mayUseOrigin && origins.IsUsable(content.Entry);
        await using var reader = readers.Create(mayUseOrigin);
        var available = wanted.Where(file => IsWorthWaiting(file, idleMs: 0)).ToHashSet();
        await foreach (var (file, bytes) in reader.ReadFilesAsync(content, available, IsWorthWaiting, cancellation))
        {
            Save(content, folder, file, bytes);
            wanted.Remove(file);
        }

        if (wanted.Count == 0) return "";
        if (!wanted.Overlaps(offline)) return "no node is sending them";
        return "no node that stores them is online" + (asksOrigin ? ", and the origin does not send them" : "");

        bool IsWorthWaiting(ManifestFile file, long idleMs) => idleMs <= swarm.Timings.RestoreTimeoutMs
            && (!offline.Contains(file) || (mayUseOrigin && origins.IsUsable(content.Entry)));
    }

    private async Task<SliceSet> GetOfflineSlicesAsync(CatalogueEntry entry, CancellationToken cancellation)
    {
        // The planner of a node without peers takes nobody for offline, but reports do.
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        if (snapshot?.GetReachability(clock.Now)?.View is not { } view) return SliceSet.Empty;
        if (view.Find(entry.ModelId) is not { } model) return SliceSet.Empty;
        return view.GetSlicesWithFewerHolders(model, 1, ReplicaAvailability.Fetchable)
            .Except(ModelSourceFinder.GetOwnReadableSlices(snapshot, entry.ModelId));
    }

    private static void Save(ModelContent content, string folder, ManifestFile file, byte[] bytes)
    {
        var path = Path.Combine(folder, file.Path);
        try
        {
            DiskFiles.CreateFolder(Path.GetDirectoryName(path)!);
            DiskFiles.WriteAtomically(path, bytes, Mode0644, replace: true);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            throw new CommandException(
                ErrorCode.Disk, $"the small files of {content.Entry.Model} cannot be saved in {folder}: {e.Message}");
        }
    }
}
