using WeightSwarm.Core.Content.Formats;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class ModelDiagnosticsTests
{
    [Fact]
    public void LastCopy_IsReported_UntilSecondCopyExists()
    {
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 3).Holds(1, 0);
        var diagnostic = Assert.Single(ModelDiagnostics.CheckModels(swarm.SeenBy(1), SwarmFixture.Now));
        Assert.Equal(("model-at-risk", "weightswarm why org/model-0"), (diagnostic.Kind.Name, diagnostic.Command));
        Assert.Empty(ModelDiagnostics.CheckModels(swarm.Holds(2, 0).SeenBy(1), SwarmFixture.Now));
    }

    [Fact]
    public void LastCopy_OnLoneNode_UsesMembershipRemedy()
    {
        var view = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 1).Holds(1, 0)
            .SeenBy(1);
        var diagnostic = Assert.Single(ModelDiagnostics.CheckModels(view, SwarmFixture.Now));
        Assert.Contains("org/model-0 is down to its last copy", diagnostic.Text, StringComparison.Ordinal);
        Assert.Equal(NetworkDiagnostics.CheckMembership(view, SwarmFixture.Now)!.Remedy, diagnostic.Remedy);
    }

    [Fact]
    public void AcceptedSingleCopy_IsNotReported_ButALostPartIs()
    {
        var swarm = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 2)).Nodes(1, 1);
        var lost = Assert.Single(
            ModelDiagnostics.CheckModels(swarm.Holds(1, 0).SeenBy(1), SwarmFixture.Now, acceptsSingleCopy: true));
        Assert.Contains("is lost", lost.Text, StringComparison.Ordinal);
        Assert.Empty(
            ModelDiagnostics.CheckModels(swarm.Holds(1, 0, 1).SeenBy(1), SwarmFixture.Now, acceptsSingleCopy: true));
    }

    [Fact]
    public void LastCopy_OfNewlyAddedModel_IsNotReported()
    {
        var view = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, slices: 1)).Nodes(1, 3).Holds(1, 0)
            .SeenBy(1);
        view = view with { Models = [view.Models[0] with { AddedMs = SwarmFixture.Now.UnixMs - 100 }] };
        Assert.Empty(ModelDiagnostics.CheckModels(view, SwarmFixture.Now));
    }

    [Fact]
    public void MissingFiles_AreReportedToOwner_UntilCompleteModelIsAdded()
    {
        var complete = SwarmFixture.Model(0, slices: 1, copies: 1) with { Model = "org/model" };
        var incomplete = SwarmFixture.Model(1, slices: 1, copies: 1) with
        {
            Model = "org/model",
            WeightMetadata = new ModelWeightMetadata { ShardsPresent = 1, ShardsExpected = 2 },
        };
        var view = new SwarmFixture().With(incomplete).Nodes(1, 3).Holds(1, 0).SeenBy(1);
        Assert.Empty(ModelDiagnostics.CheckModels(view, SwarmFixture.Now));

        var own = view.Models[0] with { Holders = [view.Models[0].Holders[0] with { InPlace = true }] };
        var diagnostic = Assert.Single(ModelDiagnostics.CheckModels(view with { Models = [own] }, SwarmFixture.Now));
        Assert.Equal(("model-incomplete", "weightswarm show org/model"), (diagnostic.Kind.Name, diagnostic.Command));

        var both = view with { Models = [own, own with { Entry = complete }] };
        Assert.Empty(ModelDiagnostics.CheckModels(both, SwarmFixture.Now));
    }
}
