using System.Globalization;
using WeightSwarm.Simulation.Fuzz;
using WeightSwarm.Tests.Import.Add;

namespace WeightSwarm.Tests.Fuzz;

/// <summary>Fuzzes the parsers outside the wire protocol. <c>tests/fuzz</c> runs the same targets for longer.</summary>
[Trait("takes", "medium")]
public sealed class ParserFuzzTests(ITestOutputHelper output) : IDisposable
{
    private readonly TempFolder _folder = new();

    public static TheoryData<string> Targets => [.. Create("").Select(target => target.Name)];

    public void Dispose() => _folder.Dispose();

    [Theory, MemberData(nameof(Targets))]
    public void Parser_AcceptsOrRejectsMutatedInput(string name)
    {
        var (seed, inputs) = (ReadVariable("WEIGHTSWARM_SEED", 20261225), ReadVariable("WEIGHTSWARM_INPUTS", 1500));
        output.WriteLine($"seed {seed}, {inputs} inputs (WEIGHTSWARM_SEED, WEIGHTSWARM_INPUTS)");
        var target = Create(_folder.Root).Single(one => one.Name == name);
        Assert.All(target.Samples, sample => Assert.True(target.Read(sample), $"{name} rejects a sample"));

        var result = FuzzRun.RunTarget(target, inputs, (ulong)seed);

        output.WriteLine($"{result.Accepted} accepted; at most {result.WorstBytes} bytes for one input");
        Assert.True(result.Crash is null, result.Crash);
        Assert.InRange(result.Accepted, 1, inputs - 1);
    }

    private static IEnumerable<FuzzTarget> Create(string folder) =>
        [.. HubTargets.Create(), .. FileTargets.Create(folder)];

    private static long ReadVariable(string name, long defaultValue) =>
        Environment.GetEnvironmentVariable(name) is { } text
            ? long.Parse(text, CultureInfo.InvariantCulture) : defaultValue;
}
