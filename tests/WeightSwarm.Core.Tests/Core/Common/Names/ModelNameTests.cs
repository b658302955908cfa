using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Tests.Core.Common.Names;

public sealed class ModelNameTests
{
    private const string Commit = "0123456789abcdef0123456789abcdef01234567";

    [Theory]
    [InlineData("meta-llama/Llama-3.1-8B")]
    [InlineData("a/b")]
    [InlineData("A_b.c-d/0.x_y")]
    public void Parse_ValidName_KeepsSpelling(string text)
    {
        var name = ModelName.Parse(text, out var reason);
        Assert.True(name is not null, reason);
        Assert.Equal(text, name.ToString());
    }

    [Theory]
    [InlineData("", "exactly one '/'")]
    [InlineData("gpt2", "exactly one '/'")]
    [InlineData("a/b/c", "exactly one '/'")]
    [InlineData("/b", "an empty organisation or model")]
    [InlineData("a/", "an empty organisation or model")]
    [InlineData("a/b c", "U+0020")]
    [InlineData("a/é", "U+00E9")]
    [InlineData("a--b/c", "'--'")]
    [InlineData("a/b..c", "'..'")]
    [InlineData("../c", "starts or ends")]
    [InlineData("-a/b", "starts or ends")]
    [InlineData("a/b-", "starts or ends")]
    [InlineData("a/b.git", "'.git'")]
    public void Parse_InvalidName_ReportsReason(string text, string expectedReason)
    {
        Assert.Null(ModelName.Parse(text, out var reason));
        Assert.Contains(expectedReason, reason, StringComparison.Ordinal);
        Assert.Contains("ORG/MODEL", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_LongName_IsBounded()
    {
        Assert.NotNull(ModelName.Parse("someone/" + new string('b', 96), out _));
        Assert.Null(ModelName.Parse("a/" + new string('b', 97), out var reason));
        Assert.Contains("97 characters on one side of its '/', more than 96", reason, StringComparison.Ordinal);
    }

    [Fact]
    public void GetTorrentName_IsCommitHashOrModelName()
    {
        var name = ModelName.Parse("org/model", out _)!;
        Assert.Equal(Commit, name.GetTorrentName(Commit));
        Assert.Equal("org--model", name.GetTorrentName("v1.0"));
        Assert.Equal("org--model", name.GetTorrentName(Commit.ToUpperInvariant()));
        Assert.Equal("org--model", name.GetTorrentName(Commit[1..]));
    }

    [Theory]
    [InlineData("main", true)]
    [InlineData("refs/pr/1", true)]
    [InlineData("", false)]
    [InlineData("a b", false)]
    [InlineData("a\nb", false)]
    public void ValidateRevision_AcceptsOnlyValidRevisions(string revision, bool valid) =>
        Assert.Equal(valid, ModelName.ValidateRevision(revision) is null);
}
