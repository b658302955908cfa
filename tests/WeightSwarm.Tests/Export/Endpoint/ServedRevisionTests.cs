using System.Collections.Immutable;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Export.Endpoint;

namespace WeightSwarm.Tests.Export.Endpoint;

public class ServedRevisionTests
{
    private static readonly string _old = new('a', 40), _new = new('b', 40);

    private readonly ImmutableArray<ModelView> _catalogue =
    [
        CreateView("org/Model", _old, id: 1, addedMs: 10), CreateView("org/Model", _new, id: 2, addedMs: 30),
        CreateView("org/Model", $"{_old}+q4", id: 3, addedMs: 20), CreateView("org/Model", "v1.0", id: 4, addedMs: 0),
        CreateView("other/twin", "r", id: 5, addedMs: 1), CreateView("third/twin", "r", id: 6, addedMs: 1),
    ];

    [Fact]
    public void Resolve_ReturnsOneRevisionPerCommit_NewestFirst()
    {
        var revisions = ServedModelLibrary.Resolve(_catalogue, "org/Model").Revisions;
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
    public void Resolve_AcceptsTheRevisionNamesThatToolsUse(string name, int? index)
    {
        var revisions = ServedModelLibrary.Resolve(_catalogue, "org/Model").Revisions;
        var found = ServedModelLibrary.Resolve(_catalogue, "org/Model", name).Revision;
        Assert.Equal(index is { } at ? revisions[at].Commit : null, found?.Commit);
    }

    [Theory]
    [InlineData("ORG/model", 3)]
    [InlineData("model", 3)]
    [InlineData("twin", 0)]
    [InlineData("org/none", 0)]
    public void Resolve_MatchesOnlyUnambiguousNames(string name, int revisions)
    {
        var found = ServedModelLibrary.Resolve(_catalogue, name);
        Assert.Equal(revisions, found.Rivals.IsEmpty ? found.Revisions.Length : 0);
    }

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
