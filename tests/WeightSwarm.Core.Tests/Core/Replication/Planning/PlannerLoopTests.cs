using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Checks that planners converge when they see each other's actions after a delay.</summary>
public sealed class PlannerLoopTests(ITestOutputHelper output)
{
    [Fact]
    public void Loop_AnyTargetAndSize_ConvergesOnTheAchievableCopies()
    {
        for (var copies = 1; copies <= 7; copies++)
            for (var nodes = 1; nodes <= 10; nodes++)
            {
                var seed = (ulong)(copies * 100 + nodes);
                var loop = new ClosedLoop(new LoopOptions { Seed = seed, Nodes = nodes, Copies = copies, Slices = 3 });
                loop.Run(30_000);
                var made = loop.ClaimsMade;
                Assert.True(loop.CopiesBySlice.All(c => c == Math.Min(copies, nodes)),
                    $"seed {seed}: {copies} wanted on {nodes} nodes gave {string.Join(' ', loop.CopiesBySlice)}");
                loop.Run(30_000);
                Assert.True(loop.ClaimsMade == made && loop.OpenClaims == 0, $"seed {seed}: the nodes keep claiming");
            }
    }

    // A connected network makes enough copies in time, and no surplus ones.
    [Theory]
    [InlineData(1, 5, 10)]
    [InlineData(5, 5, 10)]
    [Trait("takes", "medium")]
    public void Loop_ViewsThatDifferAndDeadCandidates_MakesExactlyWhatIsNeeded(int need, int missing, int dead)
    {
        var surplus = new List<int>();
        var last = new List<long>();
        for (ulong seed = 1; seed <= 24; seed++)
        {
            var loop = new ClosedLoop(WithInconsistentViews(seed, need, missing, dead));
            while (loop.ElapsedMs < 400_000 && loop.CopiesBySlice[0] < 3 + need) loop.Run(1_000);
            loop.Run(30_000);
            var copies = loop.CopiesBySlice[0];
            Assert.True(copies == 3 + need, $"seed {seed}: {copies} copies, {3 + need} wanted");
            Assert.Equal(loop.ClaimsMade, need + loop.Cancelled);
            surplus.Add(loop.ClaimsMade - need);
            last.Add(loop.ClaimTimes.Order().ElementAt(need - 1) / 1000);
        }
        last.Sort();
        output.WriteLine($"need {need}, views miss {missing} %, dead {dead} %: surplus claims mean " +
            $"{surplus.Average():F3}, max {surplus.Max()}; need-th claim after p50 {last[12]} s, p99 {last[^1]} s");
        Assert.True(surplus.Average() <= need * missing / (100.0 - missing) + 1, $"{surplus.Average()} surplus claims");
    }

    [Fact]
    [Trait("takes", "long")]
    public void Loop_ViewsThatDifferWidely_MakesExactlyWhatIsNeeded() =>
        Loop_ViewsThatDifferAndDeadCandidates_MakesExactlyWhatIsNeeded(need: 5, missing: 20, dead: 30);

    /// <summary>One slice at class BelowTarget, with a step of 10 s and delays below 1 s.</summary>
    private static LoopOptions WithInconsistentViews(ulong seed, int need, int missing, int dead) => new()
    {
        Seed = seed,
        Nodes = 80,
        InitialHolders = 3,
        Copies = 3 + need,
        MissingPercent = missing,
        DeadPercent = dead,
        Timings = TimingProfile.Drill with { BelowTarget = new ReplicaFetchDelays(1_000, 10_000, 600_000) },
        MaxDelayMs = 900,
        SkewMs = 5_000,
        TransferMs = 20_000,
        PlanMs = 1_000,
    };

    [Theory]
    [InlineData(2)]
    [InlineData(4)]
    [Trait("takes", "medium")]
    public void Loop_PartitionedNetwork_MakesAtMostOneCopyPerPartition(int partitions)
    {
        for (ulong seed = 1; seed <= 10; seed++)
        {
            var loop = new ClosedLoop(new LoopOptions
            {
                Seed = seed,
                Nodes = 40,
                Copies = 5,
                InitialHolders = 4,
                Partitions = partitions,
            });
            loop.Run(40_000);
            Assert.InRange(loop.CopiesBySlice[0], 5, 4 + partitions);
        }
    }

    [Theory]
    [InlineData(600, 200)]
    [InlineData(1_500, 1_000)]
    public void Loop_ScarceSpace_MakesASecondCopy_AndNoFragmentOfAThird(long maxDelayMs, long planMs)
    {
        var ends = new List<long>();
        for (ulong seed = 1; seed <= 40; seed++)
        {
            // One full seeder and five donations of 350 MB: space for 25 of the 32 copies needed.
            var loop = new ClosedLoop(new LoopOptions
            {
                Seed = seed,
                Nodes = 6,
                Slices = 16,
                Copies = 3,
                CapacityBytes = 350_000_000,
                InitialHolderCapacityBytes = 0,
                MaxDelayMs = maxDelayMs,
                PlanMs = planMs,
            });
            while (loop.CopiesBySlice.Min() < 2 && loop.ElapsedMs < 120_000) loop.Run(50);
            ends.Add(loop.ElapsedMs);
            loop.Run(10_000);
            var copies = string.Join(' ', loop.CopiesBySlice);
            Assert.True(loop.CopiesBySlice.All(count => count == 2), $"seed {seed}: {copies}");
        }
        output.WriteLine($"copied after {ends.Order().ElementAt(20)} ms (median), {ends.Max()} ms (max)");
    }

    [Fact]
    public void Loop_AmpleSpace_MakesWholeCopiesWithoutWaste()
    {
        var loop = new ClosedLoop(new LoopOptions
        {
            Seed = 5,
            Nodes = 8,
            Slices = 200,
            Copies = 3,
            InitialHolderCapacityBytes = 0,
            CapacityBytes = 100_000_000_000,
        });
        loop.Run(120_000);
        Assert.All(loop.CopiesBySlice, copies => Assert.Equal(3, copies));
        var fill = Enumerable.Range(1, 7).Select(loop.CountHeldBy).ToList();
        var byNode = string.Join(' ', fill);
        output.WriteLine($"{loop.ClaimsMade} claims, {loop.Cancelled} cancelled; slices by node: {byNode}");
        Assert.Equal([0, 0, 0, 0, 0, 200, 200], fill.Order());
        Assert.Equal(400, loop.ClaimsMade);
    }
}
