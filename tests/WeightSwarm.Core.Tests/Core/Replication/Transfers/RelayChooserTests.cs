using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Replication.Transfers;

namespace WeightSwarm.Tests.Core.Replication.Transfers;

public sealed class RelayChooserTests
{
    private readonly RelayChooser _chooser = new();
    private readonly NodeId[] _relays =
        [.. Enumerable.Range(0, 3).Select(relay => new NodeId(Hash256.Compute([(byte)relay])))];

    [Fact]
    public void EachRelayIsTried_AndThenOnlyTheFastOnesAreUsed()
    {
        Assert.Equal([0, 1, 2], Choose(3));

        Measure(20_000, 300_000, 200_000);

        Assert.Equal([1, 2, 1, 2], Choose(4));
    }

    [Fact]
    public void RelayThatIsNotMeasuredYet_SharesTheTunnels()
    {
        Choose(1);
        Measure(20_000);

        Assert.Equal([1, 2, 0, 1, 2], Choose(5));
    }

    [Fact]
    public void RelayThatSlowsDown_IsReplaced()
    {
        Measure(2_000_000, 300_000, 0);
        Assert.Equal([0, 0], Choose(2));

        Measure(20_000);

        Assert.Equal([1, 1], Choose(2));
    }

    [Fact]
    public void NoRelay_IsNoChoice() => Assert.Null(_chooser.Choose([]));

    private List<int> Choose(int count) =>
        [.. Enumerable.Range(0, count).Select(_ => Array.IndexOf(_relays, _chooser.Choose(_relays)!.Value))];

    private void Measure(params long[] rates)
    {
        foreach (var (index, rate) in rates.Index()) _chooser.OnMeasured(_relays[index], rate);
    }
}
