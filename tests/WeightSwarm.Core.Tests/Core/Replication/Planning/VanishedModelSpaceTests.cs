using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Forecasts;

namespace WeightSwarm.Tests.Core.Replication.Planning;

public sealed class VanishedModelSpaceTests
{
    private static readonly CatalogueEntry _first = SwarmFixture.Model(0, 1), _second = SwarmFixture.Model(1, 1);

    [Theory]
    [InlineData(OriginStatus.Gone, 3, true)]
    [InlineData(OriginStatus.Gone, 2, false)]
    [InlineData(OriginStatus.Moved, 3, false)]
    public void LastFreeSpace_GoesToAVanishedModel_UnlessAnotherIsBelowTheFloor(
        OriginStatus state, int otherCopies, bool wins)
    {
        var view = CreateView(state, OriginStatus.There, otherCopies);
        var winner = (wins ? _first : _second).ModelId;
        var forecast = RepairForecast.Compute(view, SwarmFixture.Now);
        Assert.Equal(winner, forecast.Single(model => model.BytesToCopy > 0).Entry.ModelId);
        var plan = new ReplicationPlanner().Plan(view, SwarmFixture.CreateSituation(_first.Bytes), SwarmFixture.Now);
        Assert.Equal(winner, plan.Steps[0].Model);
    }

    /// <summary>The first model has four copies. Only the viewing node has space, for one model.</summary>
    private static SwarmView CreateView(OriginStatus first, OriginStatus second, int secondCopies)
    {
        var swarm = new SwarmFixture().WithCopies(5).With(_first).With(_second)
            .Nodes(1, 4, free: 0).Node(5, free: _first.Bytes);
        for (var node = 1; node <= 4; node++) swarm.Holding(node, [0], [], model: 0);
        for (var node = 1; node <= secondCopies; node++) swarm.Holding(node, [0], [], model: 1);
        var view = swarm.SeenBy(5);
        return view with { Models = [.. view.Models.Select(one => Report(one, one.Entry == _first ? first : second))] };
    }

    private static ModelView Report(ModelView model, OriginStatus state) => state == OriginStatus.Unknown ? model
        : model with
        {
            Origin = OriginAvailabilityVerdict.FromReports(
                model.Entry.ModelId, [new(SwarmFixture.Id(1), new(state, "", 1, 1))], TimingProfile.Real),
        };
}
