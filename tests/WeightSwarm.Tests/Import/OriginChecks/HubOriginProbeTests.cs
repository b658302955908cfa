using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Import.OriginChecks;

namespace WeightSwarm.Tests.Import.OriginChecks;

public sealed class HubOriginProbeTests
{
    private static readonly HubFile _weights = new("w.gguf", 1 << 30, Hash256.Compute("w"u8).ToString(), "");
    private static readonly HubFile _card = new("README.md", 4000, "", "");
    private static readonly HubModel _pinned =
        new("org/m", "1", ["apache-2.0"], "", IsGated: false, [_weights, _card]);

    [Fact]
    public void NewCardRenamedWeightsOrSquashedHistory_CountAsUnchanged()
    {
        var current = _pinned with { Files = [_weights with { Path = "q4/w.gguf" }, _card with { Bytes = 5000 }] };
        Assert.Equal(new(OriginStatus.There), Compare(_pinned, current));
        Assert.Equal(new(OriginStatus.There), Compare(pinned: null, current));
    }

    [Fact]
    public void WeightsMissingFromMain_AreReplaced_OrGoneIfCommitIsMissing()
    {
        var current = _pinned with { Files = [_card] };
        Assert.Equal(new(OriginStatus.Replaced, "w.gguf"), Compare(_pinned, current));
        Assert.Equal(new(OriginStatus.Gone), Compare(pinned: null, current));
    }

    [Fact]
    public void Licence_IsComparedWithPinnedCommit_IfAvailable()
    {
        var mit = _pinned with { Licences = ["mit"] };
        Assert.Equal(new(OriginStatus.There), Compare(mit, mit));
        Assert.Equal(new(OriginStatus.LicenceChanged, "MIT"), Compare(pinned: null, mit));
        Assert.Equal(new(OriginStatus.LicenceChanged), Compare(_pinned, _pinned with { Licences = [] }));
    }

    private static OriginProbeResult Compare(HubModel? pinned, HubModel current) =>
        HubOriginProbe.Compare(
        "org/m", "Apache-2.0",
        [new(_card.Path, _card.Bytes, default, default), new(_weights.Path, 1 << 30, Hash256.Compute("w"u8), default)],
        pinned, current);
}
