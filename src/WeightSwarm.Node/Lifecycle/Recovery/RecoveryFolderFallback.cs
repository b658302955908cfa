using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Replaces a lost file of the state folder from the recovery folders of the models that need it. No other disk is
/// accessed, and a search that has failed is not repeated, so that readers do not keep a disk awake.
/// </summary>
internal sealed partial class RecoveryFolderFallback(NodeStore store, ILogger log) : IContentFallback
{
    private readonly RequiredFileIndex _index = new(store);
    private readonly ConcurrentDictionary<Hash256, Failure> _failures = [];

    private enum Failure { NotFound, NotStored }

    /// <summary>Makes the recovery folders the fallback of a store's content, and returns the store.</summary>
    public static NodeStore AttachTo(NodeStore store, ILogger log)
    {
        var fallback = new RecoveryFolderFallback(store, log);
        store.Content.Fallback = fallback;
        store.Content.Changed += fallback.OnChanged;
        return store;
    }

    public byte[]? Recover(Hash256 hash, bool needsFile)
    {
        if (_failures.TryGetValue(hash, out var failure) && (needsFile || failure == Failure.NotFound)) return null;
        var (uses, isConclusive) = (_index.Find(hash), true);
        foreach (var (model, file) in uses)
            foreach (var (disk, folder) in ListFolders(model))
            {
                try
                {
                    if (disk.Run(() => new RecoverableModel(model, [folder]).Read(file)) is not { } bytes) continue;
                    Store(file, bytes, folder);
                    return bytes;
                }
                catch (VolumeNotRespondingException)
                {
                    // Further attempts fail at once until the disk responds.
                    isConclusive = false;
                }
            }
        if (uses.IsEmpty || !isConclusive) return null;

        _failures[hash] = Failure.NotFound;
        // The file may have arrived from a peer during the search.
        if (store.Content.GetStoredSize(hash) is not null) Retry(hash);
        return null;
    }

    public void Retry(Hash256? hash)
    {
        if (hash is { } one) _failures.TryRemove(one, out _);
        else _failures.Clear();
    }

    private IEnumerable<(Disk Disk, string Folder)> ListFolders(Hash256 model) => store.Models.ListFolders(model).Join(
        store.Donations.List(), local => local.Donation, donation => donation.Id,
        (local, donation) => (donation.Disk, local.Key.Folder));

    private void Store(RequiredFile file, byte[] bytes, string folder)
    {
        try
        {
            if (file.Commit is null) store.Content.Put(bytes);
            else store.Content.PutAttached(bytes);
            LogRecovered(file.Name, folder);
        }
        catch (Exception e) when (e is CommandException || Disk.IsError(e))
        {
            _failures[file.Hash] = Failure.NotStored;
        }
    }

    private void OnChanged(Hash256 hash)
    {
        if (store.Content.GetStoredSize(hash) is null) return;
        Retry(hash);
        _index.OnStored(hash);
    }

    [LoggerMessage(2854, LogLevel.Information, "The state folder had no intact {File}; copied it from {Folder}")]
    private partial void LogRecovered(string file, string folder);
}
