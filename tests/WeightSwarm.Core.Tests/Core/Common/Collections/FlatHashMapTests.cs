using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Common.Collections;

public sealed class FlatHashMapTests
{
    /// <summary>A key with a constant hash code, so that lookups depend on equality alone.</summary>
    private readonly record struct CollidingKey(int Number)
    {
        public override int GetHashCode() => 7;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Map_UnderRandomChanges_MatchesDictionary(ulong seed) =>
        AssertMatchesDictionary(seed, static number => number);

    [Fact]
    public void Map_WithCollidingKeys_MatchesDictionary() =>
        AssertMatchesDictionary(4, static number => new CollidingKey(number));

    [Fact]
    public void RemoveWhere_VisitsEachEntryOnce_AndKeepsNonMatching()
    {
        var map = new FlatHashMap<int, int>(salt: 5);
        for (var key = 0; key < 1000; key++) map.GetOrAddRef(key) = key;
        var seen = new HashSet<int>();
        map.RemoveWhere((key, value) => IsSeenOnce(seen, key, value) && key % 3 != 0);
        Assert.Equal((1000, 334), (seen.Count, map.Count));
        for (var key = 0; key < 1000; key++) Assert.Equal(key % 3 == 0, map.TryGetValue(key, out _));
        Assert.Equal(167, map.CountWhere(value => value % 2 == 0));
    }

    private static bool IsSeenOnce(HashSet<int> seen, int key, int value)
    {
        Assert.Equal(key, value);
        Assert.True(seen.Add(key), $"key {key} was visited twice");
        return true;
    }

    private static void AssertMatchesDictionary<TKey>(ulong seed, Func<int, TKey> createKey)
        where TKey : struct, IEquatable<TKey>
    {
        var random = new SplitMix64(seed);
        var map = new FlatHashMap<TKey, long>(salt: seed);
        var model = new Dictionary<TKey, long>();
        for (var step = 0; step < 20_000; step++)
        {
            var key = createKey((int)random.NextBelow(300));
            if (random.NextBelow(3) == 0) Assert.Equal(model.Remove(key), map.Remove(key));
            else map.GetOrAddRef(key) = model[key] = step;
            var other = createKey((int)random.NextBelow(300));
            Assert.Equal(model.TryGetValue(other, out var expected), map.TryGetValue(other, out var found));
            Assert.Equal((expected, model.Count), (found, map.Count));
            Assert.Equal(expected, map.Find(other));
        }
    }
}
