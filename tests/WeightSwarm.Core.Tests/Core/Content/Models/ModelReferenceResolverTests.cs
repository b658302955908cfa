using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class ModelReferenceResolverTests
{
    private const string Commit = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";

    private static readonly CatalogueEntry[] _entries =
    [
        NamedEntry.Create("Qwen/Qwen3-8B", Commit, 1),
        NamedEntry.Create("acme/Tiny", "r1", 2), NamedEntry.Create("acme/Tiny", "r2", 3),
        NamedEntry.Create("acme/base", "r1", 4), NamedEntry.Create("other/base", "r1", 5),
    ];

    [Theory]
    [InlineData("Qwen/Qwen3-8B")]
    [InlineData("qwen/qwen3-8b")]
    [InlineData("Qwen3-8B")]
    [InlineData("qwen3-8b")]
    [InlineData("Qwen/Qwen3-8B@" + Commit)]
    [InlineData("qwen3-8b@5fa94bdc")]
    [InlineData("qwen/qwen3-8b@5fa94bdc1dc1…")]
    [InlineData("https://huggingface.co/Qwen/Qwen3-8B")]
    [InlineData("https://huggingface.co/Qwen/Qwen3-8B/tree/main?library=x#files")]
    [InlineData("https://huggingface.co/Qwen/Qwen3-8B/blob/" + Commit + "/config.json")]
    [InlineData("huggingface.co/Qwen/Qwen3-8B/")]
    [InlineData("hf.co/Qwen/Qwen3-8B")]
    [InlineData("hf://Qwen/Qwen3-8B@main")]
    [InlineData("hf://models/Qwen/Qwen3-8B")]
    [InlineData("git@hf.co:Qwen/Qwen3-8B.git")]
    [InlineData("https://modelscope.cn/models/Qwen/Qwen3-8B")]
    [InlineData("https://huggingface.co/api/models/Qwen/Qwen3-8B")]
    [InlineData("models--Qwen--Qwen3-8B")]
    [InlineData("Qwen--Qwen3-8B")]
    public void Find_AnyFormOfName_FindsModel(string text) =>
        Assert.Equal("Qwen/Qwen3-8B", Assert.Single(ModelReferenceResolver.Find(text, _entries)).Model);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Resolve_TwoEntriesOfOneCommit_NeverChoosesTheOneWithAFalseProof(int forged)
    {
        CatalogueEntry[] entries = [NamedEntry.Create("lab/m", Commit, 1), NamedEntry.Create("lab/m", Commit, 2)];
        var commits = entries.ListFirstCommits();

        var name = ModelReferenceResolver.Resolve($"lab/m@{Commit}", new(commits) { FalseClaims = [commits[forged]] });

        Assert.Equal(entries[1 - forged].ModelId, name.Commit?.ModelId);
        Assert.Empty(name.Rivals);
    }

    [Theory]
    [InlineData("acme/Tiny", 2)]
    [InlineData("tiny", 2)]
    [InlineData("tiny@r2", 1)]
    [InlineData("base", 2)]
    [InlineData("acme/base", 1)]
    [InlineData("acme/Tiny@r9", 0)]
    [InlineData("Qwen/Qwen3-8B@0123", 0)]
    [InlineData("wrong/Qwen3-8B", 0)]
    [InlineData("", 0)]
    public void Find_ReturnsAllMatches(string text, int count) =>
        Assert.Equal(count, ModelReferenceResolver.Find(text, _entries).Length);

    [Theory]
    [InlineData("Qwen/Qwen-8B", "Qwen/Qwen3-8B")]
    [InlineData("wrong/Qwen3-8B", "Qwen/Qwen3-8B")]
    [InlineData("qwen38b", "Qwen/Qwen3-8B")]
    [InlineData("acme/tinny", "acme/Tiny")]
    [InlineData("hf.co/Qwen/Qwen3-8B:Q4_K_M", "Qwen/Qwen3-8B")]
    [InlineData("qwen3-8b@v9", "Qwen/Qwen3-8B@5fa94bdc1dc1")]
    public void Suggest_MisspeltName_ReturnsIntendedName(string text, string expected) =>
        Assert.Equal(expected, ModelNameHints.Suggest(text, _entries)[0]);

    [Fact]
    public void FormatDistinctNames_SameCommit_UsesInfoHash()
    {
        CatalogueEntry[] entries =
        [
            NamedEntry.Create("a/b", Commit, 0xAB), NamedEntry.Create("a/b", Commit, 0xCD),
            NamedEntry.Create("a/b", "r1", 3),
        ];
        var texts = ModelNameHints.FormatDistinctNames(entries.ListFirstCommits()).ToList();
        Assert.Equal("a/b@r1", texts[2]);
        Assert.All(entries.Zip(texts), pair =>
            Assert.Same(pair.First, Assert.Single(ModelReferenceResolver.Find(pair.Second.Split(' ')[0], entries))));
    }

    [Fact]
    public void Suggest_UnrelatedName_ReturnsEmpty() =>
        Assert.Empty(ModelNameHints.Suggest("meta-llama/Llama-3.1-405B", _entries));
}
