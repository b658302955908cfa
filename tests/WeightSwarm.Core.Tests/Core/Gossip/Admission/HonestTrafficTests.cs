using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Simulation.Scenarios;

namespace WeightSwarm.Tests.Core.Gossip.Admission;

/// <summary>The limits target hostile peers: a network of honest nodes never reaches them.</summary>
public sealed class HonestTrafficTests
{
    [Theory]
    [InlineData("five-drill")]
    [InlineData("small-disks")]
    [InlineData("restart")]
    [InlineData("partition")]
    [InlineData("trim")]
    [Trait("takes", "medium")]
    public void Run_WithHonestNodes_RecordsNoViolations(string name)
    {
        var found = RunAndListViolations(name, out var closes);
        Assert.True(found.Length == 0, $"{name} seed 1: {found}");
        Assert.DoesNotContain(closes, reason => reason.Contains("banned", StringComparison.Ordinal));
    }

    /// <summary>A wrong clock may lower a peer's score, but never leads to a ban.</summary>
    [Fact]
    public void Run_WithWrongClocks_BansNobody()
    {
        var found = RunAndListViolations("clock-skew", out var closes);
        Assert.True(found.Length == 0 || found.StartsWith("Future", StringComparison.Ordinal), found);
        Assert.DoesNotContain(closes, reason => reason.Contains("banned", StringComparison.Ordinal));
    }

    private static string RunAndListViolations(string name, out IReadOnlyList<string> closes)
    {
        var scenario = ScenarioList.All.Single(s => s.Name == name);
        using var world = scenario.Build(1, scenario.DefaultNodes, null);
        scenario.Run(world, new SortedDictionary<string, long>(StringComparer.Ordinal));
        closes = [.. world.Metrics.Closes.Keys];
        SortedDictionary<ProtocolViolation, long> all = [];
        foreach (var (violation, count) in world.Nodes.Where(n => n.Up).SelectMany(n => n.Core.Violations))
            all[violation] = all.GetValueOrDefault(violation) + count;
        return string.Join(", ", all.Select(o => $"{o.Key} {o.Value}"));
    }
}
