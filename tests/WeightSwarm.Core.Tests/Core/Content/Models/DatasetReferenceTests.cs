using System.Collections.Immutable;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class DatasetReferenceTests
{
    private static readonly ImmutableArray<CatalogueEntry> _entries =
    [
        SwarmFixture.Model(1, slices: 1) with { Model = "org/x" },
        SwarmFixture.Model(2, slices: 1) with
        {
            Model = "org/x.dataset",
            Source = "hf://datasets/org/x",
            Aliases = ModelAliases.Create([], ["old/name.dataset"]),
        },
        SwarmFixture.Model(3, slices: 1) with { Model = "org/y.dataset" },
        SwarmFixture.Model(4, slices: 1) with { Model = "other/z.dataset", Source = "hf://datasets/org/x" },
    ];

    [Fact]
    public void Search_ForAMissingModel_DoesNotOfferTheDataset() =>
        Assert.Empty(CatalogueFuzzySearch.Find("https://huggingface.co/org/x", _entries.RemoveAt(0)).Best);

    [Theory]
    [InlineData("https://huggingface.co/datasets/org/x/blob/main/a.csv", "org/x.dataset")]
    [InlineData("https://huggingface.co/datasets/org/x/viewer/default/train", "org/x.dataset")]
    [InlineData("hf://datasets/org/x@main/a.csv", "org/x.dataset")]
    [InlineData("git@hf.co:datasets/org/x.git", "org/x.dataset")]
    [InlineData("datasets--org--x", "org/x.dataset")]
    [InlineData("datasets/ORG/X", "org/x.dataset")]
    [InlineData("datasets/old/name", "org/x.dataset")]
    [InlineData("org/x.dataset", "org/x.dataset")]
    [InlineData("https://huggingface.co/org/x", "org/x")]
    [InlineData("https://huggingface.co/org/y.dataset", "org/y.dataset")]
    [InlineData("https://huggingface.co/org/x.dataset", null)]
    [InlineData("https://huggingface.co/datasets/org/y", null)]
    public void Reference_FindsOnlyItsOwnKind(string text, string? name)
    {
        Assert.Equal(name, ModelReferenceResolver.Find(text, _entries).SingleOrDefault()?.Model);
        if (name is not null) Assert.Equal(name, CatalogueFuzzySearch.Find(text, _entries).Best.Single().Model);
    }
}
