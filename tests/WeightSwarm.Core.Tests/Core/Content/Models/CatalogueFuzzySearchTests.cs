using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Tests.Core.Content.Models;

/// <summary>Finding a model from only a name, a commit or a URL.</summary>
public sealed class CatalogueFuzzySearchTests
{
    private const string Old = "5fa94bdc1dc1f1b2c0e8d1c8e4a0e5a7d8b1c2d3";
    private const string New = "9921aa00f00dc0ffee00c0ffee00c0ffee00c0ff";

    private static readonly CatalogueEntry[] _entries =
    [
        NamedEntry.Create("meta-llama/Meta-Llama-3-8B-Instruct", Old, 1),
        NamedEntry.Create("meta-llama/Meta-Llama-3-8B-Instruct", New, 2),
        NamedEntry.Create("mirror/alpaca", "r1", 3) with { Source = "https://huggingface.co/tatsu/alpaca-7b" },
        NamedEntry.Create("acme/merge", "r1", 4) with
        {
            WeightMetadata = new ModelWeightMetadata { Related = RelatedModels.Create([], ["gone/base"]) },
        },
        NamedEntry.Create("northlab/Polar2.5-7B", "r1", 5) with { Licence = "Zlib" },
        NamedEntry.Create("northlab/Polar2.5-7B-AWQ", "r1", 6) with { Tags = ["arctic"] },
        NamedEntry.Create("old/igloo", "r1", 7) with { Licence = "polar-terms" },
    ];

    [Theory]
    [InlineData("meta-llama-3-8b-instruct", CatalogueMatchKind.Name, 1, 2)]
    [InlineData("5fa94bd", CatalogueMatchKind.Revision, 1)]
    [InlineData(Old, CatalogueMatchKind.Revision, 1)]
    [InlineData("someone/else@9921aa00", CatalogueMatchKind.Revision, 2)]
    [InlineData("meta-llama/Meta-Llama-3-8B-Instruct@v7", CatalogueMatchKind.OtherRevision, 1, 2)]
    [InlineData("https://huggingface.co/tatsu/alpaca-7b/tree/main", CatalogueMatchKind.Source, 3)]
    [InlineData("tatsu/alpaca-7b", CatalogueMatchKind.Source, 3)]
    [InlineData("llama 3 8b", CatalogueMatchKind.Words, 1, 2)]
    [InlineData("tatsu/alpaca", CatalogueMatchKind.Words, 3)]
    [InlineData("8b_llama", CatalogueMatchKind.Words, 1, 2)]
    [InlineData("polar", CatalogueMatchKind.Words, 5, 6)]
    [InlineData("AW polar", CatalogueMatchKind.Words, 6)]
    [InlineData("zlib polar", CatalogueMatchKind.Words, 5)]
    [InlineData("arctic", CatalogueMatchKind.Words, 6)]
    [InlineData("llama 9921aa00", CatalogueMatchKind.Words, 2)]
    [InlineData("gone/base", CatalogueMatchKind.Relative, 4)]
    [InlineData("magnet:?xt=urn:btih:0404040404040404040404040404040404040404", CatalogueMatchKind.Name, 4)]
    [InlineData(
        "magnet:?xt=urn:btmh:12200303030303030303030303030303030303030303030303030303030303030303",
        CatalogueMatchKind.Name, 3)]
    public void Find_ByNameCommitOrUrl_ReturnsMatchingEntries(string text, CatalogueMatchKind by, params int[] found)
    {
        var result = CatalogueFuzzySearch.Find(text, _entries);
        Assert.Equal(found, result.Best.Select(entry => (int)entry.ModelId.ToArray()[0]));
        Assert.Equal(by, result.By);
    }

    [Theory]
    [InlineData("Polar2.5-7B", "northlab/Polar2.5-7B-AWQ")]
    [InlineData("https://huggingface.co/northlab/Polar2.5-7B/tree/main", "northlab/Polar2.5-7B-AWQ")]
    [InlineData("polar", "old/igloo")]
    [InlineData("gone/bas", "acme/merge")]
    [InlineData("meta-llama/Meta-Llama-3-8B-Instruct@5fa94bdc")]
    public void Find_CloserMatch_HidesNoOtherModel(string text, params string[] others) => Assert.Equal(
        others,
        CatalogueFuzzySearch.Find(text, [.. _entries, NamedEntry.Create("gone/bass", "r1", 8)]).ListOtherNames());

    [Theory]
    [InlineData("")]
    [InlineData("tatsu/alpaca-13b")]
    [InlineData("https://huggingface.co/")]
    [InlineData("5fa94")]
    [InlineData("llama-4")]
    public void Find_NoMatch_ReturnsEmpty(string text)
    {
        var result = CatalogueFuzzySearch.Find(text, _entries);
        Assert.Empty(result.Best.Concat(result.Others));
    }
}
