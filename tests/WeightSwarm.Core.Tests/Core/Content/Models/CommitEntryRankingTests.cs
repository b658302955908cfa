using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class CommitEntryRankingTests
{
    private static readonly string _commit = new('a', 40);
    private static readonly Dictionary<string, CatalogueEntry> _entries = new()
    {
        ["proved"] = Create(1, files: 3, isProved: true),
        ["fuller"] = Create(2, files: 4, isProved: true),
        ["claimed"] = Create(3, files: 9, isProved: false),
        ["twin"] = Create(4, files: 9, isProved: false),
        ["part"] = Create(5, files: 1, isProved: true, ModelFileSetCompleteness.Selection, "+a"),
        ["cache"] = Create(6, files: 1, isProved: false, ModelFileSetCompleteness.Unconfirmed),
        ["larger"] = Create(7, files: 2, isProved: false, ModelFileSetCompleteness.Unconfirmed),
    };

    [Theory]
    [InlineData("claimed proved", "proved", "proved")]
    [InlineData("proved fuller", "fuller", "proved fuller")]
    [InlineData("claimed twin", "claimed twin", "claimed twin")]
    [InlineData("claimed part", "claimed", "part claimed")]
    [InlineData("cache larger", "larger", "larger cache")]
    public void ProofComesFirst_ThenMoreOfTheCommit(string catalogue, string best, string sources)
    {
        Assert.Equal(Get(best).ToList(), CommitEntryRanking.SelectBest(Get(catalogue)).ToList());
        Assert.Equal(Get(sources).ToList(), CommitEntryRanking.OrderAsSources(Get(catalogue)).ToList());
    }

    private static ImmutableArray<ModelCommit> Get(string names) =>
        [.. names.Split(' ').Select(n => _entries[n].FirstCommit)];

    private static CatalogueEntry Create(
        byte id, int files, bool isProved, ModelFileSetCompleteness extent = ModelFileSetCompleteness.Commit,
        string suffix = "") => NamedEntry.Create("org/m", _commit + suffix, id) with
        {
            Files = files,
            Completeness = extent,
            ProofHash = isProved ? Hash256.Compute([id]) : null,
        };
}
