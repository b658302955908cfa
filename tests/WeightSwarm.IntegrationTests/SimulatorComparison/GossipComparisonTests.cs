using System.Globalization;

namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>
/// Runs the same scenario on real daemons and in the simulator. The outcomes must match; durations are printed side by
/// side.
/// </summary>
[Trait("takes", "long")]
public sealed class GossipComparisonTests(ITestOutputHelper output)
{
    private const int Nodes = 6;
    private const ulong Seed = 1;

    [WanFact]
    public Task Join() => CompareAsync(GossipScenarios.Join);

    [WanFact]
    public Task Partition() => CompareAsync(GossipScenarios.Partition);

    [WanFact]
    public Task Flood() => CompareAsync(GossipScenarios.Flood);

    private async Task CompareAsync(GossipScenarios.Scenario scenario)
    {
        SortedDictionary<string, long> simulated = new(StringComparer.Ordinal), real = new(StringComparer.Ordinal);
        await using (var testbed = new SimulatedTestbed(Nodes, Seed)) await scenario(testbed, simulated);
        await using (var testbed = await RealTestbed.CreateAsync(Nodes)) await scenario(testbed, real);
        foreach (var (name, figure) in real)
            output.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"{name,-52} simulated {simulated[name],8}, real {figure,8}"));
        Assert.Equal(simulated.Keys, real.Keys);
        Assert.All(
            real.Where(f => !IsMeasurement(f.Key)), f => Assert.Equal((f.Key, simulated[f.Key]), (f.Key, f.Value)));
    }

    private static bool IsMeasurement(string figure) =>
        figure.StartsWith("ms ", StringComparison.Ordinal) || figure.StartsWith("bytes ", StringComparison.Ordinal);
}
