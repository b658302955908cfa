namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// A torrent's .torrent file, tracker URLs and known peers (HOST:PORT), saved so that its download can resume.
/// Trackers and the DHT supply more peers.
/// </summary>
public sealed record SavedTorrentDownload(
    byte[] Metainfo, ImmutableArray<string> Trackers, ImmutableArray<string> Peers)
{
    /// <summary>The web seed URLs of a third party's magnet link; null or empty if it has none.</summary>
    public IReadOnlyList<string>? WebSeeds { get; init; }

    /// <summary>Null for a third-party torrent.</summary>
    public CataloguedDownload? Catalogued { get; init; }

    /// <summary>Null unless an older version found the torrent by a model's name.</summary>
    public SavedFoundCommit? Found { get; init; }
}
