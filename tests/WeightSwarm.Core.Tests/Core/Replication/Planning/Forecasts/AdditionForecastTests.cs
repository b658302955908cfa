using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Tests.Core.Replication.Planning.Allocation;

namespace WeightSwarm.Tests.Core.Replication.Planning.Forecasts;

public sealed class AdditionForecastTests
{
    private const long Slice = FullSwarm.Slice;

    [Theory]
    [InlineData(5, 0, 3, 0)]
    [InlineData(5, 2, 2, 0)]
    [InlineData(15, 0, 2, 0)]
    [InlineData(30, 0, 1, 0)]
    [InlineData(34, 0, 0, 4)]
    public void Copies_SpanNodes_UpToTheTarget(int slices, int target, int copies, int missing) => Assert.Equal(
        (copies, missing * Slice), Summarise(Forecast(new FullSwarm(10, 10, 10).View, slices * Slice, target)));

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void OnlyNode_UsesItsExactSpace_WithOrWithoutARecord(bool hasRecord)
    {
        const long free = 100 * Slice + (1 << 20);
        var view = new FullSwarm(0).View;
        view = view with { Nodes = hasRecord ? view.Nodes.Remove(SwarmFixture.Id(0)) : view.Nodes.Clear() };
        AdditionForecast Compute(long bytes) =>
            AdditionForecast.Compute(view, SwarmFixture.Now, new("org/new", "MIT", bytes, 0), [], free);

        Assert.Equal(free, AdditionForecast.GetRoomBytes(view, SwarmFixture.Now, [], free));
        Assert.Equal([1, 0], new[] { Compute(free).Copies, Compute(free + 1).Copies });
    }

    [Fact]
    public void FirstCopiesOfEarlierModelsAndDownloads_GoFirst_AndTheirSecondCopiesDoNot()
    {
        var view = new FullSwarm(10, 10, 10).AtOrigin(4).AtOrigin(5).Part(1, 0, 2).Model(3).View;
        long[] others = [6 * Slice, 0];

        Assert.Equal((1, 0), Summarise(Forecast(view, 17 * Slice, others: others)));
        Assert.Equal((0, 3 * Slice), Summarise(Forecast(view, 20 * Slice, target: 9, others)));
        Assert.Equal(17 * Slice, AdditionForecast.GetRoomBytes(view, SwarmFixture.Now, others, 10 * Slice));
    }

    [Fact]
    public void ModelWhoseOriginHasVanished_KeepsNoSpace() =>
        Assert.Equal(1, Forecast(new FullSwarm(10).AtOrigin(8).Origin(OriginStatus.Gone).View, 10 * Slice).Copies);

    [Fact]
    public void NodeThatDeclinesTheModel_OffersNoSpace()
    {
        var declines = new ModelDeclineRuleSet([new ModelDeclineRule { Licence = "MIT" }]);
        var view = new FullSwarm(10, 10).Node(2, node => node with { Declines = declines }).View;

        Assert.Equal((0, 5 * Slice), Summarise(Forecast(view, 15 * Slice)));
    }

    [Theory]
    [InlineData(false, 10, 2, 2)]
    [InlineData(false, 20, 1, 2)]
    [InlineData(false, 21, 0, 0)]
    [InlineData(true, 30, 1, 3)]
    [InlineData(true, 31, 0, 0)]
    public void FullNetwork_GivesUpCopies_DownToTheFloor(bool rescues, int slices, int copies, int given)
    {
        var view = new FullSwarm(0, 0, 0, 0).MakingRoom(rescues).Model(10, 1, 2, 3, 4).View;

        var forecast = Forecast(view, slices * Slice);

        Assert.Equal((copies, copies > 0 ? 0 : Slice), Summarise(forecast));
        Assert.Equal(given > 0 ? [new YieldingModel(view.Models[0].Entry, given)] : [], forecast.Yielding.ToList());
        Assert.Equal((rescues ? 30 : 20) * Slice, AdditionForecast.GetRoomBytes(view, SwarmFixture.Now, [], 0));
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(5_000 * Slice, 1)]
    [InlineData(long.MaxValue / 2, 0)]
    public void ModelOfAnySize_HasAForecast(long bytes, int copies) =>
        Assert.Equal(copies, Forecast(new FullSwarm(5_001).View, bytes).Copies);

    private static (int, long) Summarise(AdditionForecast forecast) => (forecast.Copies, forecast.MissingBytes);

    private static AdditionForecast Forecast(SwarmView view, long bytes, int target = 0, long[]? others = null) =>
        AdditionForecast.Compute(
            view, SwarmFixture.Now, new("org/new", "MIT", bytes, target), others ?? [],
            view.Nodes[view.Self].FreeBytes);
}
