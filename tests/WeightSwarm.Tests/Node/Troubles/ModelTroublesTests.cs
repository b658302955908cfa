using WeightSwarm.Core.Formats;
using WeightSwarm.Node.Troubles;
using WeightSwarm.Tests.Core.Planning;

namespace WeightSwarm.Tests.Node.Troubles;

public sealed class ModelTroublesTests
{
    [Fact]
    public void LastCopy_IsTold_UntilThereIsAnother()
    {
        var swarm = new Swarm().Wanting(3).With(Swarm.Model(0, slices: 1)).Nodes(1, 3).Holds(1, 0);
        var trouble = Assert.Single(ModelTroubles.Of(swarm.SeenBy(1), Swarm.Now));
        Assert.Equal(("model-at-risk", "weightswarm why org/model-0"), (trouble.Kind.Name, trouble.Command));
        Assert.Empty(ModelTroubles.Of(swarm.Holds(2, 0).SeenBy(1), Swarm.Now));
    }

    [Fact]
    public void LastCopy_OfANodeThatIsAlone_IsMendedAsThatIs()
    {
        var view = new Swarm().Wanting(3).With(Swarm.Model(0, slices: 1)).Nodes(1, 1).Holds(1, 0).SeenBy(1);
        var trouble = Assert.Single(ModelTroubles.Of(view, Swarm.Now));
        Assert.Contains("org/model-0 is down to its last copy", trouble.Text, StringComparison.Ordinal);
        Assert.Equal(NetworkTroubles.Of(view, Swarm.Now)!.Remedy, trouble.Remedy);
    }

    [Fact]
    public void LastCopy_OfAModelThatWasJustAdded_IsNoTrouble_WhileOthersMayTakeIt()
    {
        var view = new Swarm().Wanting(3).With(Swarm.Model(0, slices: 1)).Nodes(1, 3).Holds(1, 0).SeenBy(1);
        view = view with { Models = [view.Models[0] with { AddedMs = Swarm.Now.UnixMs - 100 }] };
        Assert.Empty(ModelTroubles.Of(view, Swarm.Now));
    }

    [Fact]
    public void Files_ThatLack_AreTheOwnersMatter_UntilAWholeModelIsAdded()
    {
        var whole = Swarm.Model(0, slices: 1, copies: 1) with { Model = "org/model" };
        var cut = Swarm.Model(1, slices: 1, copies: 1) with
        {
            Model = "org/model",
            Facts = new Facts { ShardsPresent = 1, ShardsExpected = 2 },
        };
        var view = new Swarm().With(cut).Nodes(1, 3).Holds(1, 0).SeenBy(1);
        Assert.Empty(ModelTroubles.Of(view, Swarm.Now));

        var own = view.Models[0] with { Holders = [view.Models[0].Holders[0] with { InPlace = true }] };
        var trouble = Assert.Single(ModelTroubles.Of(view with { Models = [own] }, Swarm.Now));
        Assert.Equal(("model-incomplete", "weightswarm show org/model"), (trouble.Kind.Name, trouble.Command));

        var both = view with { Models = [own, own with { Entry = whole }] };
        Assert.Empty(ModelTroubles.Of(both, Swarm.Now));
    }
}
