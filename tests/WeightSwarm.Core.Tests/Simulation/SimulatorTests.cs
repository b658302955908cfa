using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.Reports;
using WeightSwarm.Simulation.Scenarios;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Tests.Simulation;

public sealed class SimulatorTests
{
    private static Scenario GetScenario(string name) => ScenarioList.All.Single(s => s.Name == name);

    [Fact]
    public void SameSeed_GivesSameLog()
    {
        var (first, second) =
            (Runner.Run(GetScenario("five-drill"), 11, null), Runner.Run(GetScenario("five-drill"), 11, null));
        Assert.Equal(first.LogHash, second.LogHash);
        Assert.Equal(first.Figures, second.Figures);
        Assert.NotEqual(first.LogHash, Runner.Run(GetScenario("five-drill"), 12, null).LogHash);
    }

    /// <summary>
    /// Ticking a core only when it requests a tick, and skipping frame serialisation, do not change the log.
    /// </summary>
    [Theory]
    [InlineData("five-drill", 21)]
    [InlineData("restart", 22)]
    [InlineData("trim-flap", 23)]
    [Trait("takes", "medium")]
    public void LiteralMode_GivesSameLog(string name, ulong seed)
    {
        var literal = Runner.Run(GetScenario(name), seed, null, null, literal: true);
        Assert.Equal(Runner.Run(GetScenario(name), seed, null).LogHash, literal.LogHash);
    }

    [Theory]
    [InlineData("five-drill")]
    [InlineData("small-disks")]
    [InlineData("restart")]
    [InlineData("partition")]
    [InlineData("clock-skew")]
    [InlineData("stolen-key")]
    [InlineData("garbage")]
    [InlineData("sources")]
    public void Scenario_Passes(string name) => AssertPasses(name, firstSeed: 1, lastSeed: 1);

    /// <summary>
    /// No slice is left short of copies, whichever node plans first and however late its claims arrive.
    /// </summary>
    [Theory]
    [InlineData("small-disks")]
    [InlineData("small-disks-slow")]
    [Trait("takes", "medium")]
    public void SmallDisks_GetTheWholeCopiesThatFit(string name) => AssertPasses(name, firstSeed: 1, lastSeed: 5);

    [Theory]
    [InlineData("five-drill", 2, 2)]
    [InlineData("restart", 2, 2)]
    [InlineData("partition", 2, 2)]
    [InlineData("clock-skew", 2, 2)]
    [InlineData("stolen-key", 2, 2)]
    [InlineData("garbage", 2, 2)]
    [InlineData("sources", 2, 30)]
    [InlineData("small-disks", 6, 25)]
    [InlineData("small-disks-slow", 6, 25)]
    [Trait("takes", "soak")]
    public void Scenario_WithMoreSeeds_Passes(string name, ulong firstSeed, ulong lastSeed) =>
        AssertPasses(name, firstSeed, lastSeed);

    /// <summary>A model that the forecast admits gets a whole copy from its origin.</summary>
    [Theory]
    [InlineData("origin-only", 1, 2)]
    [InlineData("origin-only", 3, 4)]
    [InlineData("origin-only", 5, 2)]
    [InlineData("origin-only-full", 3, 1)]
    public void AdmittedModel_GetsAWholeCopy(string name, int nodes, ulong seeds) =>
        AssertPasses(name, firstSeed: 1, seeds, nodes);

    /// <summary>Several nodes make room at the same time, for a model that needs all of it.</summary>
    [Fact]
    [Trait("takes", "medium")]
    public void AdmittedModel_InAFullNetwork_GetsAWholeCopy() =>
        AssertPasses("origin-only-full", firstSeed: 3, lastSeed: 11);

    /// <summary>Owners get their space back although the target cannot be met, but never below two copies.</summary>
    [Theory]
    [InlineData("leave")]
    [InlineData("leave-halves")]
    [InlineData("leave-all")]
    [InlineData("leave-asleep")]
    [Trait("takes", "medium")]
    public void FriendsTakeSpaceBack_Passes(string name) => AssertPasses(name, firstSeed: 1, lastSeed: 2);

    private static void AssertPasses(string name, ulong firstSeed, ulong lastSeed, int? nodes = null)
    {
        var command = $"tests/simulate run {name}{(nodes is null ? "" : $" --nodes {nodes}")}";
        for (var seed = firstSeed; seed <= lastSeed; seed++)
        {
            var result = Runner.Run(GetScenario(name), seed, nodes);
            Assert.True(result.Failure is null, $"{command} --seeds {seed}..{seed}: {result.Failure}");
        }
    }

    /// <summary>
    /// Days of faults with production timings. For more seeds and nodes: tests/simulate run NAME --seeds 1..100.
    /// </summary>
    [Theory]
    [InlineData("split-day", 12)]
    [InlineData("flap-4", 12)]
    [InlineData("swizzle-clog", 12)]
    [InlineData("clock-faults", 16)]
    [InlineData("backup-5", 10)]
    [InlineData("replay-10", 8)]
    [InlineData("renewals", 10)]
    [InlineData("clone", 10)]
    [InlineData("squatters", 8)]
    [InlineData("liars-3", 16)]
    [InlineData("crash-30", 12)]
    [InlineData("kill-40", 6)]
    [InlineData("power-cut", 10)]
    [InlineData("power-all", 10)]
    [InlineData("disk-faults", 12)]
    [InlineData("bit-rot-2", 6)]
    [InlineData("database-lost", 10)]
    [InlineData("shrink", 10)]
    [InlineData("mounts", 8)]
    [InlineData("trim", 10)]
    [InlineData("trim-restarts", 5)]
    [InlineData("pin", 8)]
    [InlineData("full", 9)]
    [InlineData("full-pinned", 9)]
    [InlineData("full-off", 9)]
    [InlineData("full-three", 3)]
    [InlineData("vanished", 8)]
    [InlineData("drain", 9)]
    [InlineData("drain-30", 20)]
    [InlineData("whole-copies", 9)]
    [InlineData("consolidate", 8)]
    [InlineData("sybil-16", 8)]
    [InlineData("eclipse", 10)]
    [InlineData("launch", 201)]
    [Trait("takes", "medium")]
    public void MultiDayFaultScenario_Passes(string name, int nodes)
    {
        var result = Runner.Run(GetScenario(name), 1, nodes);
        Assert.True(
            result.Failure is null, $"tests/simulate run {name} --seeds 1..1 --nodes {nodes}: {result.Failure}");
    }

    /// <summary>
    /// The scenario's limits hold only for some placements of the first copies. Others leave a few slices of space
    /// unused, or spread a copy over nodes that then give up more. Any change to the timing can alter the placement.
    /// </summary>
    [Fact]
    [Trait("takes", "medium")]
    public void VanishedLargeModels_ReachTheirTarget()
    {
        var failure = Runner.Run(GetScenario("vanished-large"), 4, 10).Failure;
        Assert.True(failure is null, $"tests/simulate run vanished-large --seeds 4..4: {failure}");
    }

    [Theory]
    [InlineData("squatters-lie", 8)]
    [InlineData("sybil-2k", 8)]
    [InlineData("one-way", 16)]
    [InlineData("launch-small", 25)]
    [InlineData("outsource", 14)]
    [InlineData("one-as", 20)]
    [Trait("takes", "long")]
    public void SlowFaultScenario_Passes(string name, int nodes) => MultiDayFaultScenario_Passes(name, nodes);

    [Fact]
    public void CommandLine_FailingRun_PrintsReplayCommand()
    {
        var (output, errors) = (new StringWriter(), new StringWriter());
        // Two nodes cannot hold three copies.
        Assert.Equal(1, CommandLine.Run(["run", "five-drill", "--seeds", "3..3", "--nodes", "2"], output, errors));
        var errorText = errors.ToString();
        Assert.Contains("tests/simulate run five-drill --seeds 3..3 --nodes 2", errorText, StringComparison.Ordinal);
        Assert.Contains("3 copies of every slice", errorText, StringComparison.Ordinal);
    }

    /// <summary>Parallel worlds share no state and are reported in seed order.</summary>
    [Fact]
    public void CommandLine_WithParallelJobs_PrintsSameResults()
    {
        static string[] RunWithJobs(string jobs)
        {
            var output = new StringWriter();
            string[] command = ["run", "five-drill", "--seeds", "1..4", "--jobs", jobs];
            Assert.Equal(0, CommandLine.Run(command, output, TextWriter.Null));
            return [.. output.ToString().Split('\n').Where(l => l.Contains(" seed ", StringComparison.Ordinal))
                .Select(l => l[..l.IndexOf(':', StringComparison.Ordinal)] + l[l.LastIndexOf(' ')..])];
        }

        Assert.Equal(4, RunWithJobs("1").Length);
        Assert.Equal(RunWithJobs("1"), RunWithJobs("4"));
    }

    [Fact]
    public void TimeLimitedRun_StopsAtTheLimit_WithSameLog() => AssertSameLogUntil("five-drill", 11, 40);

    /// <summary>When a reconciliation is deferred, the core must request the tick that resumes it.</summary>
    [Fact]
    public void DeferredReconciliation_LiteralMode_GivesSameLog() => AssertSameLogUntil("one-way", 1, 120);

    private static RunResult AssertSameLogUntil(string name, ulong seed, long seconds)
    {
        var (first, second) = (
            Runner.Run(GetScenario(name), seed, null, seconds: seconds),
            Runner.Run(GetScenario(name), seed, null, literal: true, seconds: seconds));
        Assert.Equal((null, seconds * 1000), (first.Failure, first.SimulatedMs));
        Assert.Equal(first.LogHash, second.LogHash);
        return first;
    }

    [Theory]
    [InlineData("run", "five-drill", "--for", "0")]
    [InlineData("run", "five-drill", "--jobs", "0")]
    [InlineData("run", "nothing")]
    [InlineData("run", "five-drill", "--seeds", "5..1")]
    [InlineData("run", "five-drill", "--nodes", "0")]
    [InlineData("sing")]
    public void CommandLine_InvalidArguments_ExitsWithTwo(params string[] args) =>
        Assert.Equal(2, CommandLine.Run(args, TextWriter.Null, TextWriter.Null));

    [Fact]
    public void Compare_ReportWithItself_FindsNoChange()
    {
        var file = Path.Combine(Path.GetTempPath(), $"weightswarm-{Guid.NewGuid():n}.json");
        try
        {
            Assert.Equal(0, CommandLine.Run(["run", "small-disks", "--json", file], TextWriter.Null, TextWriter.Null));
            var output = new StringWriter();
            Assert.Equal(0, CommandLine.Run(["compare", file, file], output, TextWriter.Null));
            Assert.Contains("ms to fill", output.ToString(), StringComparison.Ordinal);
            Assert.DoesNotContain("%", output.ToString(), StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void Oracle_DetectsAdvertisedSliceThatIsMissing()
    {
        using var world = new SimWorld(
            1, 1, new ReplicationPolicy(1, TimingProfile.Drill, FailureDomainRule.Node, 1 << 20), null);
        world.Start(0);
        world.PublishCharter(0);
        var entry = world.AddModel(0, 1, 4, 1 << 20);
        world.RunFor(1_000);
        world.Nodes[0].Disk.Intact.Remove((entry.ModelId, 2));
        world.Nodes[0].Handle(new CoreInput.SliceLost(entry.ModelId, 2), EventKind.Verified);
        world.Nodes[0].Handle(
            new CoreInput.HeldSlicesReported(entry.ModelId, SliceSet.All(4), true), EventKind.Verified);
        var thrown = Assert.Throws<ScenarioFailedException>(() => world.RunFor(5_000));
        Assert.StartsWith("I3", thrown.Message, StringComparison.Ordinal);
    }
}
