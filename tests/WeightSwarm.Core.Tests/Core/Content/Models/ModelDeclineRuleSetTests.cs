using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class ModelDeclineRuleSetTests
{
    private static readonly CatalogueEntry _model = SwarmFixture.Model(0, 2, 1 << 30) with
    {
        Model = "Acme/Parrot-7B",
        Licence = "CC-BY-NC-4.0",
        WeightMetadata = new ModelWeightMetadata { Hazards = [ModelSafetyLabels.ContainsPickle] },
    };

    private static bool IsDeclined(ModelDeclineRule rule, CatalogueEntry? model = null) =>
        new ModelDeclineRuleSet([rule]).FindMatchingRule(model ?? _model) is not null;

    [Theory]
    [InlineData("acme/*", true)]
    [InlineData("ACME/parrot-*", true)]
    [InlineData("*/parrot-?b", true)]
    [InlineData("**", true)]
    [InlineData("acme", false)]
    [InlineData("*", false)]
    [InlineData("acme/parrot", false)]
    public void Name_MatchesWholeName_IgnoringCase(string pattern, bool declined) =>
        Assert.Equal(declined, IsDeclined(new ModelDeclineRule { Name = pattern }));

    [Theory]
    [InlineData((2L << 30) - 1, true)]
    [InlineData(2L << 30, false)]
    public void LargerThan_IsExclusive(long limit, bool declined) =>
        Assert.Equal(declined, IsDeclined(new ModelDeclineRule { LargerThan = limit }));

    [Fact]
    public void Hazard_MatchesEntryHazards()
    {
        Assert.True(IsDeclined(new ModelDeclineRule { Hazard = ModelSafetyLabels.ContainsPickle }));
        Assert.False(IsDeclined(new ModelDeclineRule { Hazard = ModelSafetyLabels.DangerousPickle }));
        var uninspected = _model with { WeightMetadata = null };
        Assert.False(IsDeclined(new ModelDeclineRule { Hazard = ModelSafetyLabels.ContainsPickle }, uninspected));
    }

    [Theory]
    [InlineData("MIT", "mit", true)]
    [InlineData("CC-BY-NC-4.0", "cc-by-nc-*", true)]
    [InlineData("CC-BY-4.0", "cc-by-nc-*", false)]
    [InlineData("GPL-2.0+", "GPL-2.0", false)]
    [InlineData("MIT AND CC-BY-NC-4.0", "cc-by-nc-*", true)]
    [InlineData("MIT OR CC-BY-NC-4.0", "cc-by-nc-*", false)]
    [InlineData("CC-BY-NC-4.0 OR CC-BY-NC-SA-4.0", "cc-by-nc-*", true)]
    [InlineData("MIT OR Apache-2.0 AND CC-BY-NC-4.0", "cc-by-nc-*", false)]
    [InlineData("(MIT OR Apache-2.0) AND CC-BY-NC-4.0", "cc-by-nc-*", true)]
    [InlineData("MIT AND (CC-BY-NC-4.0 OR Apache-2.0)", "cc-by-nc-*", false)]
    [InlineData("GPL-2.0-only WITH Classpath-exception-2.0", "gpl-2.0-only", true)]
    [InlineData("GPL-2.0-only WITH Classpath-exception-2.0", "*classpath*", true)]
    [InlineData("LicenseRef-research", "LicenseRef-*", true)]
    // An invalid expression is matched word by word, so that it cannot be used to bypass a rule.
    [InlineData("MIT OR OR CC-BY-NC-4.0", "cc-by-nc-*", true)]
    [InlineData("(MIT OR CC-BY-NC-4.0", "cc-by-nc-*", true)]
    [InlineData("MIT CC-BY-NC-4.0)", "cc-by-nc-*", true)]
    [InlineData("OR", "or", false)]
    [InlineData("", "*", false)]
    public void Licence_IsDeclinedOnlyIfEveryAlternativeMatches(string licence, string pattern, bool declined) =>
        Assert.Equal(
            declined, IsDeclined(new ModelDeclineRule { Licence = pattern }, _model with { Licence = licence }));

    [Fact]
    public void Rule_WithSeveralCriteria_RequiresAllToMatch()
    {
        var rule = new ModelDeclineRule { Licence = "CC-BY-NC-*", LargerThan = 1 << 30, Name = "acme/*" };
        Assert.True(IsDeclined(rule));
        Assert.False(IsDeclined(rule with { Licence = "MIT" }));
        Assert.False(IsDeclined(rule with { LargerThan = 1L << 40 }));
        Assert.False(IsDeclined(rule with { Name = "other/*" }));
        Assert.Equal("licence CC-BY-NC-* and larger than 1.1 GB and name acme/*", rule.Describe());
    }

    /// <summary>A rule from a later version looks like this if all its criteria are unknown to this one.</summary>
    [Fact]
    public void Rule_WithoutCriteria_DeclinesNothing() =>
        Assert.False(IsDeclined(new ModelDeclineRule { Reason = "x" }));

    [Fact]
    public void FindMatchingRule_ReturnsFirstMatch()
    {
        ModelDeclineRule[] rules = [new() { Name = "other/*" }, new() { Licence = "*" }, new() { LargerThan = 1 }];
        Assert.Same(rules[1], new ModelDeclineRuleSet([.. rules]).FindMatchingRule(_model));
        Assert.Null(ModelDeclineRuleSet.None.FindMatchingRule(_model));
    }
}
