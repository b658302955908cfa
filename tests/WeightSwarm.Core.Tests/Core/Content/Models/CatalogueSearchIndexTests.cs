using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class CatalogueSearchIndexTests
{
    [Fact]
    public void Find_GivesTheSameResultAsSearchingAllEntries()
    {
        var index = CreateIndex(40);
        var entry = index.Entries[7];
        string[] texts =
        [
            entry.Model, "ORG1/Llama-7-CHAT", "llama-7-chat", $" {entry.Model}@{entry.Revision} ", $"{entry.Model}@v2",
            "llama-7-chat@v2", entry.Revision[..7], entry.Revision[..6], $"other/name@{entry.Revision}",
            entry.ModelId.ToString()[..8].ToUpperInvariant(), Convert.ToHexString(entry.InfoHashV1.AsSpan()),
            $"{entry.ModelId}@v2", $"magnet:?xt=urn:btmh:1220{entry.ModelId}", "models--org1--llama-7-chat",
            $"https://huggingface.co/{entry.Model}/tree/main", "former/name7", "https://hf.co/mirror/m7", "chat llama",
            "7 llama", "org1", "base/B3", "needed/n2", "llama missing", "", "@", "/", "é",
        ];
        HashSet<CatalogueMatchKind> kinds = [];
        Assert.All(texts, text =>
        {
            var expected = CatalogueFuzzySearch.Find(text, index.Entries, out var expectedKind);
            Assert.Equal(expected.ToList(), index.Find(text, out var kind).ToList());
            Assert.Equal(expectedKind, kind);
            kinds.Add(kind);
        });
        Assert.Equal(Enum.GetValues<CatalogueMatchKind>(), kinds.Order());
    }

    [Theory]
    [InlineData(200)]
    [InlineData(2_000)]
    public void Search_ExaminesOnlyEntriesThatShareATerm(int models)
    {
        var index = CreateIndex(models);
        Assert.Single(index.ListCandidates("org1/llama-7-chat"));
        Assert.Single(index.ListCandidates("chat 7"));
        Assert.Empty(index.ListCandidates("model.safetensors"));
    }

    private static CatalogueSearchIndex CreateIndex(int models) =>
        new([.. Enumerable.Range(0, models).Select(CreateEntry)]);

    private static CatalogueEntry CreateEntry(int number)
    {
        var id = Hash256.Compute(BitConverter.GetBytes(number));
        return NamedEntry.Create($"org{number % 3}/llama-{number}-chat", id.ToString()[24..], 0) with
        {
            ModelId = id,
            InfoHashV1 = [.. id.ToArray()[4..24]],
            Source = $"https://huggingface.co/former/name{number}",
            Origin = $"https://hub.example/mirror/m{number}/resolve/main/",
            WeightMetadata = new ModelWeightMetadata
            {
                Related = new RelatedModels([new($"needed/n{number % 5}", ["tokenizer"])], [$"base/b{number % 4}"]),
            },
        };
    }
}
