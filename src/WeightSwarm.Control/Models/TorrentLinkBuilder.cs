using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Models;

/// <summary>Builds a model's magnet link and trackerless peer hints for standard BitTorrent clients.</summary>
public sealed class TorrentLinkBuilder(DaemonOptions options, SwarmHandle swarm, OriginRegistry webSeeds)
{
    // One reachable peer is enough, and a link must stay short enough to share.
    private const int MaxPeers = 4, MaxDhtNodes = 16;

    /// <summary>Returns hints that help a BitTorrent client find the nodes that currently hold the model.</summary>
    internal async Task<TorrentSourceHints> GetHintsAsync(ModelContent content, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var holders = ModelSourceFinder.GetHolderAddresses(snapshot, content.Entry.ModelId);
        // A loopback-only node joins no DHT, and a private network keeps its models off it.
        var isInDht = !options.IsLoopbackOnly && !swarm.IsPrivate;
        return new TorrentSourceHints
        {
            Peers = [.. holders.Take(MaxPeers)],
            DhtNodes = isInDht ? [.. holders.Take(MaxDhtNodes)] : [],
            WebSeed = GetWebSeed(content),
        };
    }

    /// <summary>
    /// Builds a BEP 9 magnet link with both hashes of the hybrid torrent (BEP 52: multihash 1220… for v2), or with only
    /// the hash of the v1 torrent.
    /// </summary>
    public static string BuildMagnetLink(ModelContent content, TorrentSourceHints hints, bool version1) =>
        BuildMagnetLink(content.Entry, hints, version1 ? ComputeV1Hash(content.Metainfo) : null);

    /// <summary>Builds the link of the hybrid torrent, which needs no metadata, unless a v1 hash is given.</summary>
    public static string BuildMagnetLink(CatalogueEntry entry, TorrentSourceHints hints, string? version1Hash = null)
    {
        var link = new StringBuilder("magnet:?xt=urn:btih:").Append(
            version1Hash ?? $"{Convert.ToHexStringLower(entry.InfoHashV1.AsSpan())}&xt=urn:btmh:1220{entry.ModelId}");
        // Clients may use this as a folder name.
        var name = entry.Model.Replace("/", "--", StringComparison.Ordinal);
        link.Append("&dn=").Append(Uri.EscapeDataString(name));
        link.Append(CultureInfo.InvariantCulture, $"&xl={entry.Bytes}");
        foreach (var peer in hints.Peers) link.Append(CultureInfo.InvariantCulture, $"&x.pe={peer}");
        if (hints.WebSeed is { } url) link.Append("&ws=").Append(Uri.EscapeDataString(url.AbsoluteUri));
        return link.ToString();
    }

    private static string ComputeV1Hash(Metainfo metainfo) =>
        Convert.ToHexStringLower(metainfo.GetVersion1InfoHash().AsSpan());

    /// <summary>Returns the model's origin URL as a web seed; null if it has none that this daemon would use.</summary>
    private Uri? GetWebSeed(ModelContent content) =>
        webSeeds.IsUsable(content.Entry) && OriginUrl.Parse(content.Entry.Origin, out _) is { } origin
            && webSeeds.GetRejectionReason(origin) is null ? origin.GetWebSeedUrl(content.Metainfo.Name) : null;
}
