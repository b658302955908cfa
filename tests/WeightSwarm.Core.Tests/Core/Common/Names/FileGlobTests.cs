using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Tests.Core.Common.Names;

public class FileGlobTests
{
    [Theory]
    [InlineData("*.json", "config.json", true)]
    [InlineData("*.json", "a/config.json", false)]
    [InlineData("**/*.json", "config.json", true)]
    [InlineData("**/*.json", "a/b/config.json", true)]
    [InlineData("a/**", "a/b/c", true)]
    [InlineData("a/**", "ab/c", false)]
    [InlineData("a/**/z", "a/z", true)]
    [InlineData("a/**/z", "a/b/c/z", true)]
    [InlineData("**", "a/b", true)]
    [InlineData("*", "a/b", false)]
    [InlineData("a/*/c", "a/b/c", true)]
    [InlineData("a/*/c", "a/b/b/c", false)]
    [InlineData("model-?????-of-00002.safetensors", "model-00001-of-00002.safetensors", true)]
    [InlineData("model-?????-of-00002.safetensors", "model-1-of-00002.safetensors", false)]
    [InlineData("[a].bin", "[a].bin", true)]
    [InlineData("[a].bin", "a.bin", false)]
    [InlineData("A.bin", "a.bin", false)]
    [InlineData("a*b*c", "aXbXbXc", true)]
    [InlineData("a*b*c", "aXbXbXd", false)]
    [InlineData("/a", "a", false)]
    public void Matches_FollowsGlobRules(string pattern, string path, bool expected) =>
        Assert.Equal(expected, new FileGlob(pattern).Matches(path));

    [Theory]
    [InlineData("*.json", "a.json vae/a.json vae/old/a.json")]
    [InlineData("a.json", "a.json vae/a.json vae/old/a.json")]
    [InlineData("/*.json", "a.json")]
    [InlineData("vae/*.json", "vae/a.json")]
    [InlineData("/vae/**", "vae/a.json vae/old/a.json")]
    [InlineData("old/", "vae/old/a.json")]
    [InlineData("*.bin", "")]
    public void ParseArgument_WithoutASlash_MatchesAtAnyDepth(string text, string expected)
    {
        string[] paths = ["a.json", "old", "vae/a.json", "vae/old/a.json"];

        Assert.Equal(expected, string.Join(' ', paths.Where(FileGlob.ParseArgument(text)!.Matches)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("/")]
    [InlineData(null)]
    public void ParseArgument_EmptyOrTooLong_ReturnsNull(string? text) =>
        Assert.Null(FileGlob.ParseArgument(text ?? new string('a', 1025)));

    [Fact]
    public void Argument_OfAnyPattern_SelectsTheSameFiles()
    {
        const int Seed = 1;
        var random = new Random(Seed);
        string Draw(string[] names) => string.Join('/', random.GetItems(names, random.Next(1, 4)));
        for (var round = 0; round < 2000; round++)
        {
            var (glob, path) = (new FileGlob(Draw(["a", "b", "*", "**"])), Draw(["a", "b"]));

            Assert.True(
                glob.Matches(path) == FileGlob.ParseArgument(glob.Argument)!.Matches(path),
                $"seed {Seed}: '{glob.Argument}' and '{glob.Pattern}' disagree on '{path}'");
        }
    }

    [Fact]
    public void ListUnmatched_ReportsOnlyTheUsersPatterns()
    {
        FileGlob[] globs = [new("README.md"), FileGlob.ParseArgument("*.json")!, FileGlob.ParseArgument("*.bin")!];

        Assert.Equal("*.bin", Assert.Single(FileGlob.ListUnmatched(globs, ["vae/a.json"])).Argument);
        Assert.Empty(FileGlob.ListUnmatched(globs, ["vae/a.json", "vae/a.bin"]));
    }

    [Fact]
    public void Matches_PathologicalPattern_Terminates()
    {
        var segments = string.Concat(Enumerable.Repeat("**/*a*a*a*/", 90)) + "b";
        var path = string.Concat(Enumerable.Repeat("aaaaaaaa/", 63)) + "c";
        Assert.False(new FileGlob(segments).Matches(path));
        Assert.False(new FileGlob(string.Concat(Enumerable.Repeat("*a", 500)) + "b").Matches(new string('a', 1000)));
    }

    [Theory]
    [InlineData("")]
    [InlineData(null)]
    public void Pattern_EmptyOrTooLong_IsRejected(string? pattern) =>
        Assert.Throws<ArgumentException>(() => new FileGlob(pattern ?? new string('a', 1025)));
}
