using System.Buffers.Binary;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Stores a number for some slices of each model, in the meta table under the prefix and the model's id. Thread-safe.
/// </summary>
internal sealed class SliceValueStore(Database database, MetaKey prefix)
{
    private const int EntryBytes = sizeof(int) + sizeof(long);

    public List<KeyValuePair<Hash256, ImmutableSortedDictionary<int, long>>> List() => database.Read(session =>
        session.Query(
            $"SELECT substr(key, {prefix.Name.Length + 1}), value FROM meta WHERE {prefix.Condition}",
            row => KeyValuePair.Create(
                Hash256.TryParseHex(row.GetString(0), out var model) ? model : default, Decode(row.ReadBytes(1)))));

    /// <summary>Durably replaces each given model's values. The last entry for a model wins.</summary>
    public void Save(IReadOnlyList<(Hash256 Model, ImmutableSortedDictionary<int, long> Values)> changes)
    {
        if (changes.Count == 0) return;
        database.Write(session => changes.GroupBy(change => change.Model)
            .Sum(model => session.SetMeta(prefix.For(model.Key), Encode(model.Last().Values))));
    }

    private static byte[]? Encode(ImmutableSortedDictionary<int, long> values)
    {
        var (bytes, at) = (new byte[values.Count * EntryBytes], 0);
        foreach (var (slice, value) in values)
        {
            BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(at), slice);
            BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(at + sizeof(int)), value);
            at += EntryBytes;
        }
        return bytes.Length == 0 ? null : bytes;
    }

    private static ImmutableSortedDictionary<int, long> Decode(byte[] bytes)
    {
        var values = ImmutableSortedDictionary.CreateBuilder<int, long>();
        for (var at = 0; at + EntryBytes <= bytes.Length; at += EntryBytes)
            if (BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(at)) is >= 0 and var slice)
                values[slice] = BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(at + sizeof(int)));
        return values.ToImmutable();
    }
}
