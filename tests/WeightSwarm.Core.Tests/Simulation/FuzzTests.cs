using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Simulation.Fuzz;
using WeightSwarm.Simulation.Reports;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Simulation;

/// <summary>A short run of <c>tests/simulate fuzz</c>. Set WEIGHTSWARM_SEED to use another seed.</summary>
[Collection(MemoryMeasuringTests.Name)]
public sealed class FuzzTests(ITestOutputHelper output)
{
    private const long InputsPerTarget = 10_000, MaxBytesPerInput = 8 << 20, MaxGrowth = 64 << 20;

    [Fact]
    [Trait("takes", "medium")]
    public void EveryParser_WithMutatedInput_AcceptsOrRejectsInBoundedMemory()
    {
        var seed = ulong.Parse(Environment.GetEnvironmentVariable("WEIGHTSWARM_SEED") ?? "20270501");
        output.WriteLine($"seed {seed} (set WEIGHTSWARM_SEED to replay another)");
        var targets = FuzzTargets.Create();
        Assert.All(
            Enum.GetNames<RecordKind>().Except([nameof(RecordKind.None)]),
            kind => Assert.Contains(targets, target => target.Name == $"body-{kind}"));
        foreach (var target in targets)
            Assert.All(target.Samples, sample => Assert.True(target.Read(sample), $"{target.Name} rejects a sample"));
        var before = GC.GetTotalMemory(forceFullCollection: true);
        foreach (var target in targets)
        {
            var result = FuzzRun.RunTarget(target, InputsPerTarget, seed);
            Assert.True(result.Crash is null, result.Crash);
            Assert.True(
                result.WorstBytes < MaxBytesPerInput, $"{target.Name}: {result.WorstBytes} bytes for one input");
            // If all or none are accepted, the mutations are not exercising the parser.
            Assert.InRange(result.Accepted, 1, InputsPerTarget - 1);
        }
        var growth = GC.GetTotalMemory(forceFullCollection: true) - before;
        Assert.True(growth < MaxGrowth, $"memory grew by {growth >> 20} MiB");
        GC.KeepAlive(targets);
    }

    [Fact]
    public void Target_ThatThrows_IsReportedWithItsInputInHex()
    {
        var target = new FuzzTarget("weak", [[1, 2, 3]], bytes =>
            bytes.Length > 3 ? throw new InvalidOperationException("too long") : true);
        var result = FuzzRun.RunTarget(target, 1_000, 1);
        Assert.Matches("^weak: input [0-9]+ of seed 1: [0-9A-F]{8,}\n", result.Crash);
        Assert.Equal(result.Crash, FuzzRun.RunTarget(target, 1_000, 1).Crash);
    }

    [Fact]
    public void Target_ThatHangsOrAllocatesTooMuch_IsReported()
    {
        var release = new TaskCompletionSource();
        var stuck = new FuzzTarget("stuck", [[1]], _ => release.Task.Wait(Timeout.Infinite));
        Assert.EndsWith("it hangs", FuzzRun.RunTarget(stuck, 1, 1, TimeSpan.FromMilliseconds(20)).Crash);
        release.SetResult();
        var greedy = new FuzzTarget("greedy", [[1]], _ => new byte[MaxBytesPerInput].ToList().Count > 0);
        Assert.Contains("allocated", FuzzRun.RunTarget(greedy, 1, 1).Crash, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--inputs", "0")]
    [InlineData("--only", "nothing")]
    [InlineData("--seed")]
    public void CommandLine_InvalidOptions_ExitsWithTwo(params string[] options) =>
        Assert.Equal(2, CommandLine.Run(["fuzz", .. options], TextWriter.Null, TextWriter.Null));

    [Fact]
    public void CommandLine_OneTarget_ExitsWithZeroAndPrintsResults()
    {
        var written = new StringWriter();
        Assert.Equal(0, CommandLine.Run(["fuzz", "--inputs", "500", "--only", "invite"], written, TextWriter.Null));
        Assert.Contains("500 inputs, no crash, seed 1", written.ToString(), StringComparison.Ordinal);
    }
}
