using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>Distinguishes torrents and magnet links from other user input.</summary>
public static class TorrentOrMagnetDetector
{
    /// <summary>Whether a text is meant as a magnet link.</summary>
    public static bool IsMagnet(string text) => MagnetLink.IsMagnetLink(text);

    /// <summary>Whether the bytes look like a .torrent file. Does not check that this node can download it.</summary>
    public static bool IsTorrent(byte[] bytes) =>
        BencodeDocument.Parse(bytes, ThirdPartyTorrent.Limits, out _)?.Root.TryGet("info"u8, out _) == true;
}
