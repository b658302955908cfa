using System.Buffers.Binary;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Records which slices are cached: fetched only for clients of the local HTTP endpoint. Any other stored slice is a
/// replica, including all that were stored before this cache existed. Thread-safe.
/// </summary>
internal sealed class CachedSliceStore(
    Database database, LocalModelFolderStore models, LocalCatalogueEntryStore entries)
{
    // The key prefix in the meta table. The value lists the index and last read time of each cached slice.
    private const string Prefix = "cached:";
    private const int MarkBytes = sizeof(int) + sizeof(long);

    public IReadOnlyList<CachedSliceLruOrder> List() => database.Read(session => session.Query(
        $"SELECT substr(key, {Prefix.Length + 1}), value FROM meta WHERE key GLOB '{Prefix}*'",
        row => new CachedSliceLruOrder(
            Hash256.TryParseHex(row.GetString(0), out var model) ? model : default, Decode(row.ReadBytes(1)))));

    /// <summary>Returns the verified, cached slices in a donated folder, by model id.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> ListStored(Guid donation) => List()
        .Select(marks => (marks.Model, Slices: SliceSet.Create(models.ListFolders(marks.Model)
            .Where(folder => folder.Donation == donation).SelectMany(folder => folder.Verified.Slices)
            .Where(marks.LastReads.ContainsKey))))
        .Where(each => !each.Slices.IsEmpty).ToImmutableSortedDictionary(each => each.Model, each => each.Slices);

    /// <summary>Returns the total size of <see cref="ListStored"/>.</summary>
    public long GetStoredBytes(Guid donation) => ListStored(donation)
        .Sum(model => entries.Get(model.Key) is { } entry ? model.Value.Slices.Sum(entry.GetSliceBytes) : 0);

    /// <summary>Durably replaces each given model's list of cached slices. The last entry for a model wins.</summary>
    public void Save(IReadOnlyList<CachedSliceLruOrder> changes)
    {
        if (changes.Count == 0) return;
        database.Write(session => changes.GroupBy(marks => marks.Model)
            .Sum(model => session.SetMeta(Prefix + model.Key, Encode(model.Last().LastReads))));
    }

    private static byte[]? Encode(ImmutableSortedDictionary<int, long> lastReads)
    {
        var (bytes, at) = (new byte[lastReads.Count * MarkBytes], 0);
        foreach (var (slice, lastRead) in lastReads)
        {
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(at), slice);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(at + sizeof(int)), lastRead);
            at += MarkBytes;
        }
        return bytes.Length == 0 ? null : bytes;
    }

    private static ImmutableSortedDictionary<int, long> Decode(byte[] bytes)
    {
        var lastReads = ImmutableSortedDictionary.CreateBuilder<int, long>();
        for (var at = 0; at + MarkBytes <= bytes.Length; at += MarkBytes)
            if (BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(at)) is >= 0 and var slice)
                lastReads[slice] = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(at + sizeof(int)));
        return lastReads.ToImmutable();
    }
}
