using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Core.Content.Models;

/// <summary>Validates a fetched .torrent and manifest against their catalogue entry before either is used.</summary>
public static class CatalogueEntryValidator
{
    /// <summary>Describes how the .torrent differs from the catalogue entry, or returns null if it matches.</summary>
    public static string? Validate(CatalogueEntry entry, Metainfo metainfo)
    {
        if (metainfo.InfoHashV2 != entry.ModelId)
            return $"the .torrent has the info-hash {metainfo.InfoHashV2}, but the catalogue has {entry.ModelId}";
        if (!metainfo.IsHybrid)
            return "the .torrent is BitTorrent v2 only, but the catalogue requires a hybrid torrent";
        if (!metainfo.InfoHashV1.AsSpan().SequenceEqual(entry.InfoHashV1.AsSpan()))
            return "the .torrent's v1 info-hash differs from the one in the catalogue";
        if (metainfo.PieceLength != entry.PieceLength || metainfo.Pieces != entry.Pieces)
            return $"the .torrent has {metainfo.Pieces} pieces of {metainfo.PieceLength} bytes, but the catalogue " +
                $"has {entry.Pieces} of {entry.PieceLength}";
        if (metainfo.Bytes != entry.Bytes || metainfo.Files.Length != entry.Files)
            return $"the .torrent has {metainfo.Files.Length} files and {metainfo.Bytes} bytes, but the catalogue " +
                $"has {entry.Files} and {entry.Bytes}";
        return SliceLayout.Fits(metainfo, entry.PiecesPerSlice, entry.SliceLeaves)
            ? null
            : $"the catalogue's part sizes ({entry.PiecesPerSlice} pieces per part) do not match the .torrent's files";
    }

    /// <summary>Describes how the manifest differs from the entry or .torrent, or returns null if it matches.</summary>
    public static string? Validate(CatalogueEntry entry, Metainfo metainfo, Manifest manifest) =>
        manifest.Hash == entry.ManifestHash
            ? Validate(entry, metainfo) ?? manifest.FindMismatch(metainfo)
            : $"the manifest has the hash {manifest.Hash}, but the catalogue has {entry.ManifestHash}";
}
