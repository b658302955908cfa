using System.Collections.Concurrent;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>
/// Follows the data that is on this node's disks but not verified yet, from a disk's appearance until each slice counts
/// or proves unusable. Reports it to the core, so that it is not called lost, and ranks it for reading.
/// </summary>
internal sealed class UncheckedSliceTracker(
    SwarmHandle swarm, NodeStore store, ReplicaTable table, CheckProgress progress)
{
    // For each available donated folder, the model folders that the database lacked when it appeared.
    private readonly ConcurrentDictionary<Guid, ImmutableArray<LocalModelKey>> _unloaded = new();
    private Dictionary<Hash256, SliceSet?> _reported = [];
    private int _loads;

    /// <summary>The donated folders whose recovery metadata has been read. Thread-safe.</summary>
    public ImmutableHashSet<Guid> Imported
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = [];

    /// <summary>Whether a disk has models that its first search has yet to load. Thread-safe.</summary>
    public bool HasUnloadedFolders => _unloaded.Values.Any(folders => !folders.IsEmpty);

    /// <summary>Whether models that were found on a disk are being loaded right now.</summary>
    public bool IsLoading => Volatile.Read(ref _loads) > 0;

    /// <summary>The number of models that have unchecked slices.</summary>
    public int Count => _reported.Count;

    /// <summary>Sets <see cref="IsLoading"/> until the result is disposed. Thread-safe.</summary>
    public IDisposable StartLoading()
    {
        Interlocked.Increment(ref _loads);
        return new DisposeAction(() => Interlocked.Decrement(ref _loads));
    }

    /// <summary>Stops waiting for the model folders that a search could not load. Call it on the loop.</summary>
    public void OnSearched(Guid donation)
    {
        if (_unloaded.ContainsKey(donation)) _unloaded[donation] = [];
    }

    /// <summary>Brings the core, the ranks and the progress up to date. Call it on the loop.</summary>
    public async Task UpdateAsync(ICollection<DonationStatus> donations, CancellationToken stopping)
    {
        UpdateUnloaded([.. donations.Where(IsSearched).Select(status => status.Donation)]);
        var folders = table.FindFolders((replica, folder) =>
                !replica.Suspect.IsEmpty || folder.Scan is { Unread: not null } or { IsFlagged: true, IsPending: true })
            .Select(each => (each.Replica, each.Folder, Slices: FindUnread(each.Replica, each.Folder)))
            .Where(each => !each.Slices.IsEmpty).ToList();
        if (folders.Count == 0 && _reported.Count == 0 && !HasUnloadedFolders && progress.Note is null) return;

        var view = await swarm.GetViewAsync(stopping);
        Dictionary<Hash256, SliceSet?> found = [];
        foreach (var (replica, folder, slices) in folders)
        {
            Add(found, folder.Key.Model, slices);
            Rank(replica, slices, view);
        }
        foreach (var key in _unloaded.Values.SelectMany(keys => keys)) found[key.Model] = null;
        var flushing = _reported.Keys.Count(
            model => !found.ContainsKey(model) && table.Models.GetValueOrDefault(model) is { Flushing.IsEmpty: false });
        progress.Update(found.Count + flushing, HasUnloadedFolders ? [] : Measure(folders));
        foreach (var (model, slices) in _reported) Add(found, model, FindUnpublished(model, slices, view));

        // The view is compared, because the core of another network starts without the report.
        var known = view?.Unchecked ?? (IReadOnlyDictionary<Hash256, SliceSet?>)_reported;
        if (known.Count != found.Count
            || known.Any(old => !found.TryGetValue(old.Key, out var slices) || !Equals(slices, old.Value)))
            swarm.Post(new CoreInput.UncheckedSlicesChanged(found.ToImmutableSortedDictionary()));
        _reported = found;
    }

    /// <summary>Whether a donated folder is searched for models that the database lacks.</summary>
    public static bool IsSearched(DonationStatus status) =>
        status.State is DonationState.Present or DonationState.Draining;

    private void UpdateUnloaded(List<Donation> donations)
    {
        foreach (var gone in _unloaded.Keys.Except(donations.Select(donation => donation.Id)))
            _unloaded.TryRemove(gone, out _);
        foreach (var donation in donations)
            _unloaded[donation.Id] = _unloaded.TryGetValue(donation.Id, out var known)
                ? known.RemoveAll(key => table.Find(key) is not null) : ListUnrecorded(donation);
    }

    private ImmutableArray<LocalModelKey> ListUnrecorded(Donation donation) =>
    [
        .. donation.Disk.RunOr([], () => DonationStructure.ListModels(donation.Path).ToList())
            .ExceptBy(store.Unshared.List(), each => each.Model)
            .Select(each => new LocalModelKey(each.Model, each.Folder))
            .Where(key => table.Find(key) is null && store.Models.Find(key) is null),
    ];

    private static SliceSet FindUnread(LocalReplica replica, ReplicaFolder folder)
    {
        var scan = folder.Scan;
        var isNew = scan.IsFlagged || replica.Slices.Any(slice => slice.IsSuspectSinceLoad);
        var isUnlisted = isNew && scan is { IsPending: true, Scanned: null };
        bool MayHaveData(LocalSlice slice) => scan.Unread?.Contains(slice.Index) ?? isUnlisted;
        return SliceSet.Create(replica.Slices.Where(slice => slice.State switch
        {
            SliceState.Suspect => slice.IsSuspectSinceLoad && slice.Folder == folder,
            SliceState.Missing => MayHaveData(slice),
            // In a known folder, such data is only the fetch's own.
            SliceState.Scanning or SliceState.Fetching => isNew && MayHaveData(slice),
            _ => false,
        }).Select(slice => slice.Index));
    }

    /// <summary>Returns the slices that were unchecked and are intact, but are not in this node's record yet.</summary>
    private SliceSet FindUnpublished(Hash256 model, SliceSet? before, SwarmView? view)
    {
        if (table.Models.GetValueOrDefault(model) is not { IsShared: true } replica
            || view?.Find(model) is not { } listed) return SliceSet.Empty;
        var published = listed.Holders.FirstOrDefault(holder => holder.Node == view.Self)?.Verified ?? SliceSet.Empty;
        var intact = replica.Held.Union(replica.Flushing).Except(published);
        return before is null || intact.IsEmpty ? intact : SliceSet.Create(intact.Slices.Where(before.Contains));
    }

    private static void Add(Dictionary<Hash256, SliceSet?> found, Hash256 model, SliceSet slices)
    {
        if (!slices.IsEmpty && !found.TryAdd(model, slices)) found[model] = found[model]?.Union(slices);
    }

    private static void Rank(LocalReplica replica, SliceSet slices, SwarmView? view)
    {
        // No node would copy a model that is not catalogued, so it comes last.
        var others = view?.Find(replica.Entry.ModelId)?.Holders.RemoveAll(holder => holder.Node == view.Self
            || view.Nodes.GetValueOrDefault(holder.Node) is not { IsAway: false, IsCounted: true });
        foreach (var slice in slices.Slices)
            replica.Slices[slice].OtherCopies = others?.Count(
                holder => holder.Verified.Contains(slice) && !holder.Unavailable.Contains(slice)) ?? int.MaxValue;
    }

    private Dictionary<Guid, CheckedBytes> Measure(
        List<(LocalReplica Replica, ReplicaFolder Folder, SliceSet Slices)> unread) =>
        unread.GroupBy(each => each.Folder.Donation).ToDictionary(disk => disk.Key ?? Guid.Empty, disk =>
        {
            var left = disk.Sum(each => each.Slices.Slices.Sum(each.Replica.Entry.GetSliceBytes));
            var read = Math.Min(left, disk.Sum(each => each.Folder.Scan.ReadBytes));
            var done = table.FindFolders((_, folder) => folder.Donation == disk.Key).Sum(each => each.Replica
                .GetSlicesIn(each.Folder, each.Replica.Held.Union(each.Replica.Flushing)).Slices
                .Sum(each.Replica.Entry.GetSliceBytes));
            return new CheckedBytes(done + read, left - read);
        });
}
