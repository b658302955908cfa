using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Tests.Core.Content.Torrents;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class CatalogueEntryValidatorTests
{
    private const int K = 16384;

    private readonly Metainfo _metainfo;
    private readonly Manifest _manifest;
    private readonly CatalogueEntry _entry;

    public CatalogueEntryValidatorTests()
    {
        _metainfo = MetainfoTests.AssertValid(NaiveTorrent.Build("n", K, ("a", new byte[(3 * K) + 1]), ("b", [1])));
        _manifest = Manifest.Create(_metainfo, [Hash256.Compute([1]), Hash256.Compute([2])]);
        var layout = SliceLayout.Compute(_metainfo, 2 * K);
        _entry = new CatalogueEntry
        {
            ModelId = _metainfo.InfoHashV2,
            Model = "org/model",
            Revision = "main",
            InfoHashV1 = _metainfo.InfoHashV1,
            ManifestHash = _manifest.Hash,
            MetainfoHash = default,
            MetainfoBytes = 0,
            PieceLength = K,
            Pieces = 5,
            PiecesPerSlice = layout.PiecesPerSlice,
            Bytes = (3 * K) + 2,
            Files = 2,
            Licence = "MIT",
            SliceLeaves = layout.SliceLeaves,
        };
    }

    [Fact]
    public void Validate_MatchingFiles_ReturnsNull() =>
        Assert.Null(CatalogueEntryValidator.Validate(_entry, _metainfo, _manifest));

    [Fact]
    public void Validate_AnyFieldChanged_NamesField()
    {
        AssertMismatch("info-hash", _entry with { ModelId = Hash256.Compute([9]) });
        AssertMismatch("v1 info-hash", _entry with { InfoHashV1 = [.. new byte[20]] });
        AssertMismatch("manifest has the hash", _entry with { ManifestHash = Hash256.Compute([9]) });
        AssertMismatch("pieces", _entry with { Pieces = 6 });
        AssertMismatch("pieces", _entry with { PieceLength = 2 * K });
        AssertMismatch("files", _entry with { Files = 3 });
        AssertMismatch("bytes", _entry with { Bytes = 1 });
        AssertMismatch("3 pieces per part", _entry with { PiecesPerSlice = 3 });
        AssertMismatch("part sizes", _entry with { SliceLeaves = _entry.SliceLeaves.SetItem(0, 1) });
        AssertMismatch("part sizes", _entry with { SliceLeaves = ImmutableArray<int>.Empty });
    }

    [Fact]
    public void Validate_ManifestOfOtherFiles_ReportsDifference()
    {
        var other = MetainfoTests.AssertValid(NaiveTorrent.Build("n", K, ("a", new byte[(3 * K) + 1]), ("b", [2])));
        var manifest = Manifest.Create(other, [Hash256.Compute([1]), Hash256.Compute([2])]);
        var error = CatalogueEntryValidator.Validate(_entry with { ManifestHash = manifest.Hash }, _metainfo, manifest);
        Assert.Contains("'b' has different pieces roots", error, StringComparison.Ordinal);
    }

    private void AssertMismatch(string expected, CatalogueEntry entry) =>
        Assert.Contains(
            expected, CatalogueEntryValidator.Validate(entry, _metainfo, _manifest), StringComparison.Ordinal);
}
