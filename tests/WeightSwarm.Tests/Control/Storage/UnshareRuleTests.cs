using WeightSwarm.Control.Storage;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Control.Storage;

/// <summary>Tests when <c>unshare</c> declines a name instead of one entry.</summary>
public sealed class UnshareRuleTests
{
    [Theory]
    [InlineData("01010101", ModelFileSetCompleteness.Commit, "lab/other", true)]
    [InlineData("lab/m", ModelFileSetCompleteness.Selection, "lab/other", true)]
    [InlineData("lab/m:Q8_0", ModelFileSetCompleteness.Selection, "lab/other", false)]
    [InlineData("01010101", ModelFileSetCompleteness.Selection, "lab/other", false)]
    [InlineData("lab/m@v1", ModelFileSetCompleteness.Commit, "lab/m", false)]
    [InlineData("lab/m", ModelFileSetCompleteness.Commit, "Lab/M", false)]
    public void Name_IsDeclined_OnlyIfThatAffectsNothingElse(
        string text, ModelFileSetCompleteness extent, string otherName, bool expected)
    {
        var entry = NamedEntry.Create("lab/m", "v1", 1) with { Completeness = extent };

        Assert.Equal(
            expected, UnshareHandler.MeansWholeName(text, entry, [entry, NamedEntry.Create(otherName, "v2", 2)]));
    }
}
