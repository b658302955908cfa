using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Import.Downloads;

/// <summary>
/// The metadata of a model that this or another network has catalogued, saved with its download. The entry is
/// serialised; the manifest and the commit proof are empty if unavailable.
/// </summary>
public sealed record CataloguedDownload(byte[] Entry, byte[] Manifest, byte[] Proof)
{
    /// <summary>The ids of the revisions that must count as newer than this one, oldest first.</summary>
    public IReadOnlyList<string> Newer { get; init; } = [];

    internal static CataloguedDownload Create(CatalogueEntry entry, Manifest? manifest, byte[]? proof) =>
        new(RecordBodyCodec.MapEntry(entry).ToByteArray(), manifest?.ToBytes().ToArray() ?? [], proof ?? []);

    internal CatalogueEntry ReadEntry() =>
        RecordBodyCodec.ParseEntry(Entry) ?? throw new IOException("the download's saved catalogue entry is damaged");

    /// <summary>Plans the download. The caller must have checked that the peers are allowed.</summary>
    internal TorrentAddPlan CreatePlan(byte[] metainfo, IEnumerable<string> peers, ImmutableArray<string> trackers)
    {
        var entry = ReadEntry();
        return new TorrentAddPlan(
            ModelName.Parse(entry.Model, out _)!, entry.Licence,
            $"magnet:?xt=urn:btih:{Convert.ToHexStringLower(entry.InfoHashV1.AsSpan())}",
            new(metainfo, trackers, [.. peers]) { Catalogued = this },
            ThirdPartyTorrent.Parse(metainfo, out _)?.Files ?? []);
    }
}
