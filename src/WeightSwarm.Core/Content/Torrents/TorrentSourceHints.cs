using System.Net;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// Immutable hints that let a stock client find sources without a tracker. They are stored outside a .torrent's info
/// dictionary, so they do not change the info-hash.
/// </summary>
public sealed record TorrentSourceHints
{
    /// <summary>BitTorrent addresses of nodes that hold the model. Only a magnet link has a field for them.</summary>
    public IReadOnlyList<DnsEndPoint> Peers { get; init; } = [];

    /// <summary>DHT bootstrap nodes (BEP 5).</summary>
    public IReadOnlyList<DnsEndPoint> DhtNodes { get; init; } = [];

    /// <summary>The web seed URLs, each of which is the parent of the torrent's folder (BEP 19).</summary>
    public IReadOnlyList<Uri> WebSeeds { get; init; } = [];

    internal void WriteNodes(BencodeWriter writer)
    {
        if (DhtNodes.Count == 0) return;
        writer.Bytes("nodes"u8).List();
        foreach (var node in DhtNodes) writer.List().Text(node.Host).Number(node.Port).End();
        writer.End();
    }

    internal void WriteWebSeeds(BencodeWriter writer)
    {
        if (WebSeeds.Count == 0) return;
        // Written as a list, which all clients accept; only some accept a single string.
        writer.Bytes("url-list"u8).List();
        foreach (var url in WebSeeds) writer.Text(url.AbsoluteUri);
        writer.End();
    }
}
