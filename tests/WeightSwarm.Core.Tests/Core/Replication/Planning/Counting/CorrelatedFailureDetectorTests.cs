using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class CorrelatedFailureDetectorTests
{
    private const long Window = 1_000;

    private static string Mark(int present, params long[] sinceMs) => MarkWithin(Window, present, sinceMs);

    private static string MarkWithin(long windowMs, int present, long[] sinceMs)
    {
        var affected = new bool[sinceMs.Length];
        CorrelatedFailureDetector.Mark(sinceMs, present, windowMs, affected);
        return string.Concat(affected.Select(s => s ? 'x' : '.'));
    }

    [Fact]
    public void Mark_RequiresFiveNodesInOneWindow()
    {
        Assert.Equal("xxxxx", Mark(10, 0, 250, 500, 750, 1_000));
        Assert.Equal(".....", Mark(10, 0, 250, 500, 750, 1_001));
        Assert.Equal("....", Mark(10, 0, 0, 0, 0));
    }

    [Fact]
    public void Mark_RequiresAnEighthOfTheOnlineNodes()
    {
        Assert.Equal("xxxxx", Mark(35, 0, 0, 0, 0, 0));
        Assert.Equal(".....", Mark(36, 0, 0, 0, 0, 0));
    }

    [Fact]
    public void Mark_CountsLaterDeparturesAsOnline_ButNotEarlierOnes()
    {
        Assert.Equal("....xxxxx", Mark(35, 0, 2_000, 4_000, 6_000, 9_000, 9_000, 9_000, 9_000, 9_000));
        Assert.Equal("......", Mark(35, 0, 0, 0, 0, 0, 6_000));
    }

    [Fact]
    public void Mark_GradualEveningShutdown_IsNotCorrelated()
    {
        // 1,200 of 2,000 nodes go offline over four hours. Times are in seconds; the window is 15 minutes.
        var sinceMs = Enumerable.Range(0, 1_200).Select(i => i * 12L).ToArray();
        Assert.DoesNotContain('x', MarkWithin(900, 800, sinceMs));
    }

    /// <summary>Compares with a literal implementation of the definition.</summary>
    [Fact]
    public void Mark_RandomAbsences_MatchTheDefinition()
    {
        const ulong seed = 20_261_122;
        var random = new SplitMix64(seed);
        for (var round = 0; round < 3_000; round++)
        {
            var sinceMs = new long[random.NextBelow(24)];
            for (var i = 0; i < sinceMs.Length; i++) sinceMs[i] = (long)random.NextBelow(6 * Window);
            Array.Sort(sinceMs);
            var present = (int)random.NextBelow(60);
            var expected = string.Concat(sinceMs.Select(at => IsCorrelated(sinceMs, present, at) ? 'x' : '.'));
            Assert.True(expected == Mark(present, sinceMs), $"seed {seed}, round {round}: {expected}");
        }
    }

    private static bool IsCorrelated(long[] sinceMs, int present, long atMs) => sinceMs.Any(start =>
        start <= atMs && atMs <= start + Window &&
        sinceMs.Count(s => s >= start && s <= start + Window) is var together && together >= 5 &&
        together * 8 >= present + sinceMs.Count(s => s >= start));

    private static SwarmFixture CreateOutage(long absentMs, int affected, int present)
    {
        var swarm = new SwarmFixture().WithCopies(5).With(SwarmFixture.Model(0, 1));
        for (var node = 1; node <= present; node++) swarm.Node(node);
        for (var node = 0; node < affected; node++) swarm.Node(present + 1 + node, absentMs: absentMs + node);
        swarm.Holds(1, 0);
        for (var node = 0; node < 4; node++) swarm.Holds(present + 1 + node, 0);
        return swarm.UsuallyAway(6_000, [.. Enumerable.Range(present + 1, affected)]);
    }

    private static SliceReplicaCount Count(SwarmFixture swarm)
    {
        var view = swarm.SeenBy(2);
        return SwarmFixture.ExplainReplicas(view, 0);
    }

    [Fact]
    public void Count_OneHolderLeftAfterCorrelatedFailure_UrgentlyNeedsACopy()
    {
        var count = Count(CreateOutage(absentMs: 3_500, affected: 5, present: 6));
        Assert.Equal((5, 5, 1, 1, RepairUrgency.LastCopy),
            (count.Durable, count.Recent, count.Online, count.Need, count.Urgency));
        Assert.Equal(4, count.Copies.Count(c =>
            c.Reason == "counted: offline for 4 s, less than 20 s; the node went offline together with many others"));
    }

    [Theory]
    [InlineData(3_500, 4, 6)] // too few nodes
    [InlineData(3_500, 5, 36)] // too small a fraction
    [InlineData(2_500, 5, 6)] // absent so briefly that they still count as online
    public void Count_OneHolderLeftWithoutCorrelatedFailure_WaitsForTheOthers(long absentMs, int affected, int present)
    {
        var count = Count(CreateOutage(absentMs, affected, present));
        Assert.Equal((5, 0), (count.Recent, count.Need));
        Assert.DoesNotContain(count.Copies, c => c.Reason.Contains("many other nodes", StringComparison.Ordinal));
    }
}
