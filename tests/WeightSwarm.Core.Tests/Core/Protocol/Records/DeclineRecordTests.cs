using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Protocol.Records;

/// <summary>Encoding of decline rules in a node record.</summary>
public sealed class DeclineRecordTests
{
    private static readonly ModelDeclineRule _full = new()
    {
        Licence = "CC-BY-NC-*",
        LargerThan = 5,
        Name = "acme/*",
        Hazard = "contains-code",
        Reason = "because",
        ModelPrefix = ulong.MaxValue,
    };

    [Fact]
    public void Rules_RoundTrip()
    {
        ModelDeclineRule[] rules = [_full, new()];
        var node = new V1.Node { Declines = { rules.Select(DeclineRuleCodec.Encode) } };
        Assert.Equal(rules, DeclineRuleCodec.Decode(node).Rules.ToArray());
        Assert.Same(ModelDeclineRuleSet.None, DeclineRuleCodec.Decode(new V1.Node()));
    }

    [Theory]
    [InlineData(0, 32)]
    [InlineData(128, 20)]
    public void EncodeWithinLimits_ManyDeclinedModels_KeepsTheRecordValid(int reasonLength, int published)
    {
        var rule = new ModelDeclineRule { ModelPrefix = 1, Reason = new string('€', reasonLength) };

        Assert.Equal(published, DeclineRuleCodec.EncodeWithinLimits(Enumerable.Repeat(rule, 2000)).Count);
    }

    [Fact]
    public void AreWithinLimits_TooManyOrTooLongRules_IsFalse()
    {
        var rule = new ModelDeclineRule { Name = "a/*" };
        Assert.True(DeclineRuleCodec.AreWithinLimits([.. Enumerable.Repeat(rule, 32)]));
        Assert.False(DeclineRuleCodec.AreWithinLimits([.. Enumerable.Repeat(rule, 33)]));
        Assert.True(DeclineRuleCodec.AreWithinLimits([rule with { Reason = new string('x', 128) }]));
        Assert.False(DeclineRuleCodec.AreWithinLimits([rule with { Reason = new string('x', 129) }]));
        Assert.False(DeclineRuleCodec.AreWithinLimits([rule with { Licence = new string('x', 65) }]));
        Assert.False(DeclineRuleCodec.AreWithinLimits([rule with { Name = new string('x', 97) }]));
        Assert.False(DeclineRuleCodec.AreWithinLimits([rule with { Hazard = new string('x', 33) }]));
        Assert.False(DeclineRuleCodec.AreWithinLimits([rule with { LargerThan = (1L << 60) + 1 }]));
        // Each rule is within its limits, but 23 of them take 8,280 bytes, too much for one record.
        var long360 = rule with { Name = "", LargerThan = 1L << 50, Reason = new string('€', 116) };
        Assert.True(DeclineRuleCodec.AreWithinLimits([.. Enumerable.Repeat(long360, 22)]));
        Assert.False(DeclineRuleCodec.AreWithinLimits([.. Enumerable.Repeat(long360, 23)]));
    }
}
