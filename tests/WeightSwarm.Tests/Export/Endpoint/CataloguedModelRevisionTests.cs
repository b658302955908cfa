using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Tests.Export.Endpoint;

public class CataloguedModelRevisionTests
{
    private static readonly string _old = new('a', 40), _new = new('b', 40);

    private readonly ImmutableArray<ModelView> _catalogue =
    [
        CreateView("org/Model", _old, id: 1, addedMs: 10), CreateView("org/Model", _new, id: 2, addedMs: 30),
        CreateView("org/Model", $"{_old}+q4", id: 3, addedMs: 20), CreateView("org/Model", "v1.0", id: 4, addedMs: 0),
        CreateView("other/twin", "r", id: 5, addedMs: 1), CreateView("third/twin", "r", id: 6, addedMs: 1),
    ];

    [Fact]
    public void FindAll_ReturnsOneRevisionPerCommit_NewestFirst()
    {
        var revisions = CataloguedModelRevision.FindAll("org/Model", _catalogue);
        Assert.Equal([_new, _old, string.Concat(Enumerable.Repeat("04", 20))], revisions.Select(r => r.Commit));
        Assert.Equal([1, 2, 1], revisions.Select(r => r.Entries.Length));
    }

    [Theory]
    [InlineData("main", 0)]
    [InlineData("HEAD", 0)]
    [InlineData("aaaaaaaa", 1)]
    [InlineData("ws/aaaaaaaa", 1)]
    [InlineData("v1.0", 2)]
    [InlineData("0404040404040404040404040404040404040404", 2)]
    [InlineData("aaaa", null)]
    [InlineData("v2", null)]
    public void Find_AcceptsTheRevisionNamesThatToolsUse(string name, int? index)
    {
        var revisions = CataloguedModelRevision.FindAll("org/Model", _catalogue);
        Assert.Same(index is { } at ? revisions[at] : null, CataloguedModelRevision.Find(revisions, name));
    }

    [Theory]
    [InlineData("ORG/model", 3)]
    [InlineData("model", 3)]
    [InlineData("twin", 0)]
    [InlineData("org/none", 0)]
    public void FindAll_MatchesOnlyUnambiguousNames(string name, int revisions) =>
        Assert.Equal(revisions, CataloguedModelRevision.FindAll(name, _catalogue).Count);

    private static ModelView CreateView(string model, string revision, byte id, long addedMs) => new(
        new CatalogueEntry
        {
            ModelId = new Hash256([.. Enumerable.Repeat(id, 32)]),
            Model = model,
            Revision = revision,
            InfoHashV1 = [.. Enumerable.Repeat(id, 20)],
            ManifestHash = default,
            MetainfoHash = default,
            MetainfoBytes = 1,
            PieceLength = 1 << 20,
            Pieces = 1,
            PiecesPerSlice = 1,
            Bytes = 1,
            Files = 1,
            Licence = "MIT",
            SliceLeaves = [1],
        }, [], [])
    {
        AddedMs = addedMs,
    };
}
