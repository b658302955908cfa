using System.Net;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// Immutable hints that let a stock client find sources without a tracker. They are stored outside a .torrent's info
/// dictionary, so they do not change the info-hash.
/// </summary>
public sealed record TorrentSourceHints
{
    /// <summary>BitTorrent addresses of nodes that hold the model.</summary>
    public IReadOnlyList<IPEndPoint> Peers { get; init; } = [];

    /// <summary>DHT bootstrap nodes (BEP 5).</summary>
    public IReadOnlyList<IPEndPoint> DhtNodes { get; init; } = [];

    /// <summary>The web seed URL, which is the parent of the torrent's folder (BEP 19), or null.</summary>
    public Uri? WebSeed { get; init; }

    internal void WriteNodes(BencodeWriter writer)
    {
        if (DhtNodes.Count == 0) return;
        writer.Bytes("nodes"u8).List();
        foreach (var node in DhtNodes) writer.List().Text(node.Address.ToString()).Number(node.Port).End();
        writer.End();
    }

    internal void WriteWebSeed(BencodeWriter writer)
    {
        // Written as a list, which all clients accept; only some accept a single string.
        if (WebSeed is not null) writer.Bytes("url-list"u8).List().Text(WebSeed.AbsoluteUri).End();
    }
}
