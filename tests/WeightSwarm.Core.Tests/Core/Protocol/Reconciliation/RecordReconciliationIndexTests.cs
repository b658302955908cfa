using System.Buffers.Binary;
using System.Numerics;
using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Reconciliation;

namespace WeightSwarm.Tests.Core.Protocol.Reconciliation;

public sealed class RecordReconciliationIndexTests
{
    private static readonly BigInteger _prime = (BigInteger.One << 127) - 1;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Index_RandomAddsAndRemoves_AgreesWithASortedList(ulong seed)
    {
        var random = new SplitMix64(seed);
        var index = new RecordReconciliationIndex();
        var model = new SortedSet<RecordIndexItem>();
        foreach (int growth in new[] { 90, 10, 70, 2 })
        {
            for (int i = 0; i < 12_000; i++) AddOrRemove(random, index, model, growth);
            Assert.Equal([.. model], ReconcilePair.GetItems(index));
        }
    }

    [Fact]
    public void Index_GrownAndEmptiedInOrder_EndsEmptyAndUsable()
    {
        List<RecordIndexItem> items = Items.CreateMany(new SplitMix64(4), 50_000);
        RecordReconciliationIndex index = Items.CreateIndex(items);
        items.Sort();
        foreach (RecordIndexItem item in items) Assert.True(index.Remove(item));
        Assert.Equal(0, index.Count);
        Assert.Equal(0, index.Rank(KeyRangeBound.End));
        Assert.True(index.Add(items[7]));
        Assert.Equal(items[7], index.GetAt(0));
    }

    [Fact]
    public void Rank_CountsTheItemsBeforeTheBound()
    {
        List<RecordIndexItem> items = Items.CreateMany(new SplitMix64(5), 5_000);
        RecordReconciliationIndex index = Items.CreateIndex(items);
        items.Sort();
        for (int i = 0; i < items.Count; i++)
        {
            Assert.Equal(i, index.Rank(KeyRangeBound.Before(items[i])));
            Assert.Equal(items[i], index.GetAt(i));
            if (i > 0) Assert.Equal(i, index.Rank(KeyRangeBound.Between(items[i - 1], items[i])));
        }
        Assert.Equal(0, index.Rank(KeyRangeBound.Start));
        Assert.Equal(5_000, index.Rank(KeyRangeBound.End));
    }

    [Fact]
    public void Fingerprint_AnyRange_IsTheDocumentedProduct()
    {
        var random = new SplitMix64(6);
        List<RecordIndexItem> items = Items.CreateMany(random, 700);
        RecordReconciliationIndex index = Items.CreateIndex(items);
        items.Sort();
        byte[] salt = ReconcilePair.DeriveSalt(1);
        RangeFingerprintKey key = RangeFingerprintKey.From(salt);
        for (int i = 0; i < 50; i++)
        {
            int from = (int)random.NextBelow(701), to = from + (int)random.NextBelow(701 - from);
            byte[] expected = ComputeExpected(items[from..to], salt);
            Assert.Equal(expected, index.ComputeFingerprint(from, to, key).ToArray());
        }
    }

    [Fact]
    public void Fingerprint_IdsAtFieldBoundaries_IsTheDocumentedProduct()
    {
        byte[] zero = new byte[16], one = [.. new byte[15], 1], all = [.. Enumerable.Repeat((byte)255, 16)];
        byte[] prime = [127, .. all[1..]], below = [.. prime[..15], 254], top = [128, .. new byte[15]];
        byte[][] halves = [zero, one, all, prime, below, top];
        var items = new SortedSet<RecordIndexItem>();
        foreach (byte[] high in halves)
        {
            foreach (byte[] low in halves) items.Add(new RecordIndexItem(1, new Hash256([.. high, .. low])));
        }
        for (ulong session = 0; session < 200; session++)
        {
            byte[] salt = ReconcilePair.DeriveSalt(session);
            RangeFingerprint fingerprint = Items.CreateIndex(items)
                .ComputeFingerprint(0, items.Count, RangeFingerprintKey.From(salt));
            Assert.Equal(ComputeExpected([.. items], salt), fingerprint.ToArray());
        }
    }

    [Fact]
    public void Fingerprint_OneItemOrSaltChanged_Differs()
    {
        List<RecordIndexItem> items = Items.CreateMany(new SplitMix64(7), 300);
        RangeFingerprintKey key = RangeFingerprintKey.From(ReconcilePair.DeriveSalt(1));
        RecordReconciliationIndex index = Items.CreateIndex(items);
        RangeFingerprint fingerprint = index.ComputeFingerprint(0, 300, key);
        RangeFingerprint otherSalt =
            index.ComputeFingerprint(0, 300, RangeFingerprintKey.From(ReconcilePair.DeriveSalt(2)));
        index.Remove(items[10]);
        RangeFingerprint without = index.ComputeFingerprint(0, 299, key);
        index.Add(items[10] with { Id = Hash256.Compute([1]) });
        RangeFingerprint replaced = index.ComputeFingerprint(0, 300, key);
        Assert.Equal(4, new HashSet<RangeFingerprint> { fingerprint, otherSalt, without, replaced }.Count);
    }

    /// <summary>A tree's cached sums do not depend on its history of additions and removals.</summary>
    [Fact]
    public void Fingerprint_WithTrustingKey_DependsOnlyOnItemsInRange()
    {
        var random = new SplitMix64(8);
        RangeFingerprintKey key = RangeFingerprintKey.CreateTrusting(ReconcilePair.DeriveSalt(1));
        List<RecordIndexItem> removed = Items.CreateMany(random, 4_000), items = Items.CreateMany(random, 1_500);
        RecordReconciliationIndex index = Items.CreateIndex([.. removed[..2_000], .. items, .. removed[2_000..]]);
        foreach (RecordIndexItem item in removed) Assert.True(index.Remove(item));
        items.Sort();
        for (int i = 0; i < 200; i++)
        {
            int from = (int)random.NextBelow(items.Count), to = from + 1 + (int)random.NextBelow(items.Count - from);
            RecordReconciliationIndex part = Items.CreateIndex(items[from..to]);
            Assert.Equal(part.ComputeFingerprint(0, to - from, key), index.ComputeFingerprint(from, to, key));
            RecordIndexItem last = items[to - 1];
            Assert.True(part.Remove(last) && part.Add(last with { Id = Hash256.Compute([1]) }));
            Assert.NotEqual(part.ComputeFingerprint(0, to - from, key), index.ComputeFingerprint(from, to, key));
        }
    }

    [Fact]
    public void GetAt_RankOutOfRange_Throws()
    {
        RecordReconciliationIndex index = Items.CreateIndex(Items.CreateMany(new SplitMix64(8), 3));
        Assert.Throws<ArgumentOutOfRangeException>(() => index.GetAt(3));
        Assert.Throws<ArgumentOutOfRangeException>(() => index.GetAt(-1));
    }

    [Fact]
    public void Between_TwoItems_IsTheShortestSeparatingPrefix()
    {
        var left = new RecordIndexItem(5, new Hash256([1, 2, 3, 4, .. new byte[28]]));
        var right = new RecordIndexItem(5, new Hash256([1, 2, 9, 8, .. new byte[28]]));
        Assert.Equal(new Hash256([1, 2, 9, .. new byte[29]]), KeyRangeBound.Between(left, right).Key.Id);
        RecordIndexItem tomorrow = left with { Day = 6 };
        Assert.Equal(new RecordIndexItem(6, default), KeyRangeBound.Between(right, tomorrow).Key);
        Assert.Throws<ArgumentException>(() => KeyRangeBound.Between(right, left));
    }

    [Fact]
    public void DeriveSalt_DifferentSessionOrSecret_Differs()
    {
        byte[] secret = new byte[32], other = [.. new byte[31], 1];
        Assert.Equal(RangeFingerprintKey.DeriveSalt(secret, 1), RangeFingerprintKey.DeriveSalt(secret, 1));
        Assert.NotEqual(RangeFingerprintKey.DeriveSalt(secret, 1), RangeFingerprintKey.DeriveSalt(secret, 2));
        Assert.NotEqual(RangeFingerprintKey.DeriveSalt(secret, 1), RangeFingerprintKey.DeriveSalt(other, 1));
        Assert.Throws<ArgumentException>(() => RangeFingerprintKey.DeriveSalt(new byte[31], 1));
    }

    private static void AddOrRemove(
        SplitMix64 random, RecordReconciliationIndex index, SortedSet<RecordIndexItem> model, int growth)
    {
        if (random.NextBelow(100) < growth)
        {
            RecordIndexItem item = Items.Create(random, (uint)random.NextBelow(4));
            Assert.Equal(model.Add(item), index.Add(item));
            Assert.False(index.Add(item));
        }
        else if (index.Count > 0)
        {
            RecordIndexItem item = index.GetAt(random.NextBelow(index.Count));
            Assert.Equal(model.Remove(item), index.Remove(item));
            Assert.False(index.Remove(item));
        }
        Assert.Equal(model.Count, index.Count);
    }

    /// <summary>An independent implementation of the definition in gossip.proto.</summary>
    private static byte[] ComputeExpected(List<RecordIndexItem> items, byte[] salt)
    {
        byte[] seed = SHA256.HashData([.. "weightswarm/reconcile/1\0"u8, .. salt]);
        BigInteger y = ToBigInteger(seed.AsSpan(0, 16)), z = ToBigInteger(seed.AsSpan(16)), product = BigInteger.One;
        foreach (RecordIndexItem item in items)
        {
            byte[] id = item.Id.ToArray();
            product = product * (z + ToBigInteger(id.AsSpan(16)) + (y * ToBigInteger(id.AsSpan(0, 16)))) % _prime;
        }
        var input = new byte[24];
        product.TryWriteBytes(input, out _, isUnsigned: true);
        BinaryPrimitives.WriteInt64LittleEndian(input.AsSpan(16), items.Count);
        return SHA256.HashData(input)[..12];
    }

    private static BigInteger ToBigInteger(ReadOnlySpan<byte> bytes) => new(bytes, isUnsigned: true, isBigEndian: true);
}
