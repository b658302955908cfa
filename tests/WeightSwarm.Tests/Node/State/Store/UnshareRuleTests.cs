using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Node.State.Store;

/// <summary>The effect on relaying of the rule that <c>unshare</c> stores.</summary>
public sealed class UnshareRuleTests
{
    private const string Reason = "not shared any more";

    private readonly CatalogueEntry _model = SwarmFixture.Model(0, 1);

    [Fact]
    public void Rule_StopsStoringButNotRelaying_UntilTheOwnerAlsoDeclines()
    {
        using var folder = new TempFolder();
        using var store = StoreFiles.Open(folder);
        ModelDeclineRuleSet Publish() => DeclineRuleCodec.Decode(
            new V1.Node { Declines = { store.Declines.Load().Select(kept => DeclineRuleCodec.Encode(kept.Rule)) } });

        store.Declines.Add(new ModelDeclineRule { Name = _model.Model, Reason = Reason }, sinceMs: 1);
        Assert.NotNull(Publish().FindMatchingRule(_model));
        Assert.False(Publish().ForbidsRelay(_model));

        store.Declines.Add(new ModelDeclineRule { Name = _model.Model }, sinceMs: 2);
        Assert.True(Publish().ForbidsRelay(_model));
    }

    [Fact]
    public void Rule_PublishedByAnOlderDaemon_StopsRelaying()
    {
        var older = new V1.Node { Declines = { new V1.Decline { Name = _model.Model, Reason = Reason } } };

        Assert.True(DeclineRuleCodec.Decode(older).ForbidsRelay(_model));
    }
}
