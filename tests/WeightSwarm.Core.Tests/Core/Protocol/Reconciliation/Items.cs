using System.Buffers.Binary;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Tests.Core.Protocol.Reconciliation;

/// <summary>Generates index items from a seeded random source.</summary>
internal static class Items
{
    public const uint Today = 20_700;

    /// <summary>Creates distinct items issued within the last <paramref name="days"/> days.</summary>
    public static List<RecordIndexItem> CreateMany(SplitMix64 random, int count, int days = 3)
    {
        var items = new List<RecordIndexItem>(count);
        for (int i = 0; i < count; i++) items.Add(Create(random, Today - (uint)random.NextBelow(days)));
        return items;
    }

    public static RecordIndexItem Create(SplitMix64 random, uint day) => new(day, CreateId(random));

    public static Hash256 CreateId(SplitMix64 random)
    {
        Span<byte> bytes = stackalloc byte[Hash256.Size];
        for (int i = 0; i < Hash256.Size; i += 8) BinaryPrimitives.WriteUInt64LittleEndian(bytes[i..], random.Next());
        return new Hash256(bytes);
    }

    public static RecordReconciliationIndex CreateIndex(IEnumerable<RecordIndexItem> items)
    {
        var index = new RecordReconciliationIndex();
        foreach (RecordIndexItem item in items) Assert.True(index.Add(item));
        return index;
    }
}
