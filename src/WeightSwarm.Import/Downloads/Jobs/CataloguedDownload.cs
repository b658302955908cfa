using Google.Protobuf;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Import.Downloads.Jobs;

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
}
