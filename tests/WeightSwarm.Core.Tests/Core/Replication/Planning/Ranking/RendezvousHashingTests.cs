using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Ranking;

namespace WeightSwarm.Tests.Core.Replication.Planning.Ranking;

public sealed class RendezvousHashingTests
{
    private static readonly Hash256 _salt = Hash256.Compute("salt"u8);

    [Fact]
    public void Score_FirstPlaces_FollowTheWeights()
    {
        ulong[] weights = [1, 1, 2, 3, 5, 8, 13, 21, 34, 55];
        const int Draws = 40_000;
        var wins = new int[weights.Length];
        for (var draw = 0; draw < Draws; draw++)
        {
            var order = RendezvousHashing.ComputeOrderDigest(_salt, Hash256.Compute(BitConverter.GetBytes(draw)));
            wins[FindBest(order, weights)]++;
        }
        var total = weights.Aggregate(0UL, (a, b) => a + b);
        double chiSquare = 0;
        for (var i = 0; i < weights.Length; i++)
        {
            var expected = (double)Draws * weights[i] / total;
            chiSquare += (wins[i] - expected) * (wins[i] - expected) / expected;
        }
        // With nine degrees of freedom, a fair draw exceeds 27.9 once in a thousand.
        Assert.True(chiSquare < 27.9, $"chi-square {chiSquare:F1} of 9 degrees; wins {string.Join(' ', wins)}");
    }

    [Fact]
    public void Score_SecondPlaces_FollowTheRemainingWeights()
    {
        ulong[] weights = [4, 4, 8, 16];
        const int Draws = 40_000;
        var seconds = new int[weights.Length];
        var firsts = 0;
        for (var draw = 0; draw < Draws; draw++)
        {
            var order = RendezvousHashing.ComputeOrderDigest(_salt, Hash256.Compute(BitConverter.GetBytes(draw)));
            if (FindBest(order, weights) != 3) continue;
            firsts++;
            seconds[FindBest(order, weights.AsSpan(0, 3))]++;
        }
        double chiSquare = 0;
        for (var i = 0; i < 3; i++)
        {
            var expected = (double)firsts * weights[i] / 16;
            chiSquare += (seconds[i] - expected) * (seconds[i] - expected) / expected;
        }
        Assert.True(chiSquare < 13.8, $"chi-square {chiSquare:F1} of 2 degrees; {string.Join(' ', seconds)}");
    }

    [Fact]
    public void Score_DirectOrFromDigests_IsTheSame()
    {
        var key = RendezvousHashing.GetGroupKey(SwarmFixture.Model(3, 20), 11);
        var direct = RendezvousHashing.ComputeScore(_salt, key, SwarmFixture.Id(5), 9);
        var fromDigests = RendezvousHashing.ComputeScore(
            RendezvousHashing.ComputeOrderDigest(_salt, key), RendezvousHashing.ComputeNodeDigest(SwarmFixture.Id(5)),
            9);
        Assert.Equal(direct, fromDigests);
    }

    [Fact]
    public void Score_DifferentSaltGroupOrNode_Differs()
    {
        var model = SwarmFixture.Model(3, 20);
        var scores = new[]
        {
            RendezvousHashing.ComputeScore(_salt, RendezvousHashing.GetGroupKey(model, 0), SwarmFixture.Id(5), 9),
            RendezvousHashing.ComputeScore(
                Hash256.Compute("pepper"u8), RendezvousHashing.GetGroupKey(model, 0), SwarmFixture.Id(5), 9),
            RendezvousHashing.ComputeScore(_salt, RendezvousHashing.GetGroupKey(model, 8), SwarmFixture.Id(5), 9),
            RendezvousHashing.ComputeScore(
                _salt, RendezvousHashing.GetGroupKey(SwarmFixture.Model(4, 20), 0), SwarmFixture.Id(5), 9),
            RendezvousHashing.ComputeScore(_salt, RendezvousHashing.GetGroupKey(model, 0), SwarmFixture.Id(6), 9),
        };
        Assert.Equal(scores.Length, scores.Distinct().Count());
    }

    [Fact]
    public void Draw_OneInputBitChanged_ChangesHalfOfTheOutputBits()
    {
        var random = new SplitMix64(4);
        long changed = 0;
        const int Trials = 4_000;
        for (var trial = 0; trial < Trials; trial++)
        {
            var order = random.Next();
            var node = random.Next();
            var bit = 1UL << (int)random.NextBelow(64);
            changed += System.Numerics.BitOperations.PopCount(
                RendezvousHashing.Draw(order, node) ^ RendezvousHashing.Draw(order, node ^ bit));
        }
        Assert.InRange((double)changed / Trials, 31.5, 32.5);
    }

    [Fact]
    public void GroupKey_ModelOfCommonSize_IsSharedByEightSlices()
    {
        var model = SwarmFixture.Model(1, 20);
        Assert.Equal(RendezvousHashing.GetGroupKey(model, 0), RendezvousHashing.GetGroupKey(model, 7));
        Assert.NotEqual(RendezvousHashing.GetGroupKey(model, 7), RendezvousHashing.GetGroupKey(model, 8));
    }

    [Fact]
    public void GroupKey_ModelAbove500GiB_IsSharedByThirtyTwoSlices()
    {
        var model = SwarmFixture.Model(1, 501, 1L << 30);
        Assert.Equal(RendezvousHashing.GetGroupKey(model, 0), RendezvousHashing.GetGroupKey(model, 31));
        Assert.NotEqual(RendezvousHashing.GetGroupKey(model, 31), RendezvousHashing.GetGroupKey(model, 32));
    }

    [Fact]
    public void Weight_GrowsWithFreeSpaceInStepsOfRootTwo()
    {
        Assert.Equal(1UL, RendezvousHashing.GetWeight(0));
        Assert.Equal(256UL, RendezvousHashing.GetWeight(350_000_000));
        Assert.Equal(181UL, RendezvousHashing.GetWeight(200_000_000));
        Assert.Equal(1UL << 20, RendezvousHashing.GetWeight(1L << 40));
        Assert.Equal((1UL << 20) * 92_682 >> 16, RendezvousHashing.GetWeight(3L << 39));
    }

    [Fact]
    public void Weight_IsAtMostRootTwoBelowTheFreeSpace()
    {
        var random = new SplitMix64(11);
        for (var i = 0; i < 10_000; i++)
        {
            var free = (long)(random.Next() >> (int)(10 + random.NextBelow(33)));
            var mebibytes = Math.Max(1, free >> 20);
            var weight = (long)RendezvousHashing.GetWeight(free);
            Assert.True(weight <= mebibytes && mebibytes * 100 < (weight + 1) * 142, $"{free} bytes weigh {weight}");
        }
    }

    // Two views' ranks of a node differ by at most the number of candidates that only one of them has.
    [Fact]
    public void GetRank_DifferentViews_DiffersByAtMostTheirDifference()
    {
        for (ulong seed = 1; seed <= 300; seed++)
        {
            var random = new SplitMix64(seed);
            var count = (int)(2 + random.NextBelow(200));
            var scores = Enumerable.Range(0, count).Select(_ => random.Next() >> (int)random.NextBelow(60)).ToArray();
            var mine = Enumerable.Range(0, count).Select(_ => random.NextBelow(100) < 90).ToArray();
            var yours = mine.Select(m => random.NextBelow(100) < 10 ? !m : m).ToArray();
            var self = (int)random.NextBelow(count);
            var difference = mine.Zip(yours).Count(pair => pair.First != pair.Second);
            var ranks = (Rank(self, scores, mine), Rank(self, scores, yours));
            Assert.True(
                Math.Abs(ranks.Item1 - ranks.Item2) <= difference, $"seed {seed}: {ranks}, {difference} differ");
        }
    }

    [Fact]
    public void GetRank_EqualScores_UsesNodeOrder()
    {
        bool[] all = [true, true, true];
        Assert.Equal(0, Rank(0, [5, 5, 5], all));
        Assert.Equal(1, Rank(1, [5, 5, 5], all));
        Assert.Equal(2, Rank(2, [5, 5, 5], all));
    }

    private static int Rank(int self, ulong[] scores, bool[] eligible) =>
        RendezvousHashing.GetRank(scores[self], self, scores, [.. Enumerable.Range(0, scores.Length)], eligible);

    private static int FindBest(ulong order, ReadOnlySpan<ulong> weights)
    {
        var best = 0;
        var bestScore = ulong.MaxValue;
        for (var i = 0; i < weights.Length; i++)
        {
            var score = RendezvousHashing.ComputeScore(
                order, RendezvousHashing.ComputeNodeDigest(SwarmFixture.Id(i)), weights[i]);
            if (score < bestScore) (best, bestScore) = (i, score);
        }
        return best;
    }
}
