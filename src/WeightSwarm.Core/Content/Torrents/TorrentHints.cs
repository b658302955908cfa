using System.Net;

namespace WeightSwarm.Core.Content.Torrents;

/// <summary>
/// Where a stock client that has no tracker begins to look. It stands beside the info dictionary of a .torrent, and
/// changes no info-hash. Immutable.
/// </summary>
public sealed record TorrentHints
{
    /// <summary>Nothing to go by.</summary>
    public static readonly TorrentHints None = new();

    /// <summary>BitTorrent addresses of nodes that hold the model.</summary>
    public IReadOnlyList<IPEndPoint> Peers { get; init; } = [];

    /// <summary>Nodes of the DHT (BEP 5).</summary>
    public IReadOnlyList<IPEndPoint> DhtNodes { get; init; } = [];

    /// <summary>URL of the folder above the torrent's own on an HTTP server (BEP 19), or null.</summary>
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
        // A list: some clients read a single string as well, and all read this.
        if (WebSeed is not null) writer.Bytes("url-list"u8).List().Text(WebSeed.AbsoluteUri).End();
    }
}
