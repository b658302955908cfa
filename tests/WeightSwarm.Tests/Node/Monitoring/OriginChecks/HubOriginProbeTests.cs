using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Monitoring.OriginChecks;
using WeightSwarm.Node.Networking.HuggingFace;

namespace WeightSwarm.Tests.Node.Monitoring.OriginChecks;

public sealed class HubOriginProbeTests
{
    private static readonly HubFile _weights = new("w.gguf", 1 << 30, Hash256.Compute("w"u8).ToString(), "");
    private static readonly HubFile _card = new("README.md", 4000, "", "");
    private static readonly HubModel _then = new("org/m", "1", ["apache-2.0"], "", IsGated: false, [_weights, _card]);

    [Fact]
    public void NewCard_RenamedWeights_OrSquashedHistory_AreNoChange()
    {
        var today = _then with { Files = [_weights with { Path = "q4/w.gguf" }, _card with { Bytes = 5000 }] };
        Assert.Equal(new(OriginState.There), Compare(_then, today));
        Assert.Equal(new(OriginState.There), Compare(then: null, today));
    }

    [Fact]
    public void Weights_ThatTheMainBranchLacks_AreReplaced_AndGoneWithTheirCommit()
    {
        var today = _then with { Files = [_card] };
        Assert.Equal(new(OriginState.Replaced, "w.gguf"), Compare(_then, today));
        Assert.Equal(new(OriginState.Gone), Compare(then: null, today));
    }

    [Fact]
    public void Licence_IsComparedWithTheHubsOwnWord_WhileThatIsThere()
    {
        var mit = _then with { Licences = ["mit"] };
        Assert.Equal(new(OriginState.There), Compare(mit, mit));
        Assert.Equal(new(OriginState.LicenceChanged, "MIT"), Compare(then: null, mit));
        Assert.Equal(new(OriginState.LicenceChanged), Compare(_then, _then with { Licences = [] }));
    }

    private static OriginProbeResult Compare(HubModel? then, HubModel today) => HubOriginProbe.Compare(
        "org/m", "Apache-2.0",
        [new(_card.Path, _card.Bytes, default, default), new(_weights.Path, 1 << 30, Hash256.Compute("w"u8), default)],
        then, today);
}
