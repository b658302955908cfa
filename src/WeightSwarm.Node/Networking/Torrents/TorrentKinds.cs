using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Tells torrents from everything else that people type.</summary>
public static class TorrentKinds
{
    /// <summary>Whether a text is meant as a magnet link.</summary>
    public static bool IsMagnet(string text) => MagnetLink.IsOne(text);

    /// <summary>Whether a file's bytes are a .torrent, be it one that may be fetched or not.</summary>
    public static bool IsTorrent(byte[] bytes) =>
        BencodeDocument.Parse(bytes, PublishedTorrent.Limits, out _)?.Root.TryGet("info"u8, out _) == true;
}
