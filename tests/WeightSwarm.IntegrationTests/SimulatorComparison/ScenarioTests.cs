namespace WeightSwarm.IntegrationTests.SimulatorComparison;

/// <summary>
/// Checks the scenarios' invariants and outcomes without comparing times. Only the partition also runs on real daemons,
/// because the tests in the Daemon folder already cover joining, floods, kills, trimming, draining and audits.
/// </summary>
public sealed class ScenarioTests(ITestOutputHelper output)
{
    private const int Nodes = 6;

    private readonly SortedDictionary<string, long> _figures = new(StringComparer.Ordinal);

    [WanFact]
    public async Task Partition_OfRealDaemons_IsRepairedInBothHalvesAndHeals()
    {
        await using var testbed = await RealTestbed.CreateAsync(Nodes);
        await GossipScenarios.Partition(testbed, _figures);
        Assert.Equal(Nodes * TestbedSettings.Slices, _figures["replicas during the partition"]);
    }

    [Fact]
    public Task Partition_IsRepairedInBothHalvesAndHeals() =>
        SimulateAsync(GossipScenarios.Partition, ("replicas during the partition", Nodes * TestbedSettings.Slices));

    [Fact]
    public Task Join_MovesNoReplica() => SimulateAsync(GossipScenarios.Join, ("slices on the new node", 0));

    [Fact]
    public Task Flood_BansOnlyTheAttacker() =>
        SimulateAsync(GossipScenarios.Flood, ("bans", 1), ("nodes that see a peer as offline", 0));

    [Fact]
    public Task Kill_LosesNothing() => SimulateAsync(PlannerScenarios.Kill, nodes: 5, slices: 6);

    [Fact]
    public Task Trim_ReleasesOnlyWithProofs() =>
        SimulateAsync(PlannerScenarios.Trim, Nodes, slices: 4, ("slices released without proofs", 0));

    [Fact]
    public Task Drain_ReleasesOnlyWithProofs() =>
        SimulateAsync(PlannerScenarios.Drain, Nodes, slices: 6, ("slices released without proofs", 0));

    [Fact]
    public Task Liar_IsTheOnlyNodeDistrusted() =>
        SimulateAsync(PlannerScenarios.Liar, Nodes, slices: 4, ("intact replicas distrusted", 0));

    private async Task SimulateAsync(GossipScenarios.Scenario scenario, params (string Name, long Value)[] expected)
    {
        await using var testbed = new SimulatedTestbed(Nodes, 1);
        await scenario(testbed, _figures);
        Assert.Equal(expected, expected.Select(figure => (figure.Name, _figures[figure.Name])));
    }

    private async Task SimulateAsync(
        PlannerScenarios.Scenario scenario, int nodes, int slices, params (string Name, long Value)[] expected)
    {
        for (ulong seed = 1; seed <= PlannerComparisonTests.Seeds; seed++)
        {
            output.WriteLine($"seed {seed}");
            await using var testbed = new SimulatedTestbed(nodes, seed, slices, LinkQuality.Fair) { StepMs = 50 };
            await scenario(testbed, _figures);
            Assert.Equal(expected, expected.Select(figure => (figure.Name, _figures[figure.Name])));
        }
    }
}
