using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>Finds bad <see cref="RequiredFile"/>s in the state folder, and repairs them without peers.</summary>
internal sealed class StateFileRepairer(NodeStore store, IReadOnlyReplicaTable table)
{
    /// <summary>Rereads and repairs the files that are due in a pass of <see cref="MetadataScrubSchedule"/>.</summary>
    public void Scrub(long pass, CancellationToken cancellation)
    {
        // One attempt searches the folders of all models that need the file, so it is not repeated for each of them.
        HashSet<Hash256> lost = [];
        foreach (var entry in store.Entries.Snapshot.Values)
            foreach (var file in FindBad(entry, MetadataScrubSchedule.HashesAll(entry.ModelId, pass), cancellation))
            {
                if (lost.Contains(file.Hash) || TryRepair(entry, file)) continue;
                lost.Add(file.Hash);
                OnLost(file);
            }
    }

    /// <summary>Lists a model's missing and damaged files lazily, so that a repaired manifest can name more.</summary>
    public IEnumerable<RequiredFile> FindBad(CatalogueEntry entry, bool hashesAll, CancellationToken cancellation)
    {
        foreach (var file in RequiredFile.List(entry, listing => store.Content.Read(listing.Hash).Bytes))
        {
            cancellation.ThrowIfCancellationRequested();
            var isSkipped = !hashesAll && store.Content.GetStoredSize(file.Hash) > MetadataScrubSchedule.SmallBytes;
            if (!isSkipped && !store.Content.IsIntact(file.Hash)) yield return file;
        }
    }

    public bool TryRepair(CatalogueEntry entry, RequiredFile file)
    {
        if (store.Content.TryRepair(file.Hash)) return true;
        // The user's own folder has no recovery folder, but a loaded model's manifest is in memory.
        if (table.GetContent(entry.ModelId)?.Manifest is not { } loaded || loaded.Hash != file.Hash) return false;
        try
        {
            store.Content.Put(loaded.ToBytes().Span);
            return true;
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            return false;
        }
    }

    public void OnLost(RequiredFile file)
    {
        // A state folder that is full still reads the .torrent from the donated disk.
        if (file.Kind == RequiredFileKind.Torrent && store.Content.Read(file.Hash).Bytes is null)
            store.Content.Metainfos.ReportLost(file.Hash);
    }
}
