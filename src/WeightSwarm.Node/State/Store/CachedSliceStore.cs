using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Records which slices are cached: fetched only for clients of the local HTTP endpoint. Any other stored slice is a
/// replica, including all that were stored before this cache existed. Thread-safe.
/// </summary>
public sealed class CachedSliceStore(
    Database database, LocalModelFolderStore models, LocalCatalogueEntryStore entries)
{
    private readonly SliceValueStore _lastReads = new(database, MetaKey.Cached);

    /// <summary>Lists each model's cached slices with the order of their last reads.</summary>
    public IReadOnlyList<CachedSliceLruOrder> List() =>
        [.. _lastReads.List().Select(model => new CachedSliceLruOrder(model.Key, model.Value))];

    /// <summary>Returns the verified, cached slices in a donated folder, by model id.</summary>
    internal ImmutableSortedDictionary<Hash256, SliceSet> ListStored(Guid donation) => List()
        .Select(marks => (marks.Model, Slices: SliceSet.Create(models.ListFolders(marks.Model)
            .Where(folder => folder.Donation == donation).SelectMany(folder => folder.Verified.Slices)
            .Where(marks.LastReads.ContainsKey))))
        .Where(each => !each.Slices.IsEmpty).ToImmutableSortedDictionary(each => each.Model, each => each.Slices);

    /// <summary>Returns the total size of <see cref="ListStored"/>.</summary>
    internal long GetStoredBytes(Guid donation) => ListStored(donation)
        .Sum(model => entries.Get(model.Key) is { } entry ? model.Value.Slices.Sum(entry.GetSliceBytes) : 0);

    /// <summary>Durably replaces each given model's list of cached slices. The last entry for a model wins.</summary>
    internal void Save(IReadOnlyList<CachedSliceLruOrder> changes) =>
        _lastReads.Save([.. changes.Select(marks => (marks.Model, marks.LastReads))]);
}
