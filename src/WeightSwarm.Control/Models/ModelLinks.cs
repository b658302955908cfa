using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Import.Sites;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Control.Models;

/// <summary>The sources that a model's links may reveal.</summary>
/// <param name="Seeders">BitTorrent addresses, as HOST:PORT, that the publisher of a site chose to list.</param>
/// <param name="Gateways">The gateways that serve the model.</param>
/// <param name="IsInDht">Whether the model's holders announce it in the public DHT.</param>
public sealed record LinkSources(IReadOnlyList<string> Seeders, IReadOnlyList<GatewayUrl> Gateways, bool IsInDht)
{
    /// <summary>The addresses of the model's holders, best first. A published site names none.</summary>
    public IReadOnlyList<IPEndPoint> Holders { get; init; } = [];

    /// <summary>The model's origin; null if it is gone or must not be used.</summary>
    public OriginUrl? Origin { get; init; }
}

/// <summary>
/// Builds every magnet link and .torrent that is handed to a BitTorrent client, so that they all name the same sources.
/// </summary>
public sealed class ModelLinks
{
    // One reachable address is enough, and a link must stay short enough to share.
    private const int MaxHolderPeers = 4, MaxHolderNodes = 16, MaxMagnetNodes = 3;

    private readonly CatalogueEntry _entry;
    private readonly Metainfo? _metainfo;
    private readonly TorrentSourceHints _hints;
    private readonly Uri? _origin;

    /// <param name="entry">The model.</param>
    /// <param name="content">Its metadata. Without it, only the hybrid magnet link can be built.</param>
    /// <param name="sources">The sources to name.</param>
    public ModelLinks(CatalogueEntry entry, ModelContent? content, LinkSources sources)
    {
        (_entry, _metainfo) = (entry, content?.Metainfo);
        var holders = sources.Holders.Select(holder => $"{holder}").ToList();
        _origin = content is null ? null : sources.Origin?.GetWebSeedUrl(content.Metainfo.Name);
        _hints = new TorrentSourceHints
        {
            Peers = Parse([.. sources.Seeders, .. holders.Take(MaxHolderPeers)]),
            // A newly installed aria2 knows no DHT node. Every daemon's BitTorrent port is one. The standard
            // nodes come last, because aria2 waits for each name to resolve before it tries the next node.
            DhtNodes = !sources.IsInDht ? [] : Parse(
                [.. sources.Seeders, .. holders.Take(MaxHolderNodes), .. TorrentEngineOptions.StandardDhtNodes]),
            WebSeeds = [.. sources.Gateways.Select(gateway => gateway.GetWebSeed(entry.ModelId))],
        };
    }

    private Metainfo Metainfo => _metainfo ?? throw new InvalidOperationException("the model's metadata is missing");

    /// <summary>
    /// Builds a BEP 9 magnet link with both hashes of the hybrid torrent (BEP 52: multihash 1220… for v2), or with only
    /// the hash of the v1 torrent.
    /// </summary>
    public string BuildMagnet(bool version1)
    {
        var link = new StringBuilder("magnet:?xt=urn:btih:").Append(version1
            ? Convert.ToHexStringLower(Metainfo.GetVersion1InfoHash().AsSpan())
            : $"{Convert.ToHexStringLower(_entry.InfoHashV1.AsSpan())}&xt=urn:btmh:1220{_entry.ModelId}");
        // Clients may use this as a folder name.
        var name = _entry.Model.Replace("/", "--", StringComparison.Ordinal);
        link.Append("&dn=").Append(Uri.EscapeDataString(name));
        link.Append(CultureInfo.InvariantCulture, $"&xl={_entry.Bytes}");
        foreach (var peer in _hints.Peers) link.Append("&x.pe=").Append(Format(peer));
        foreach (var url in GetHints(version1).WebSeeds)
            link.Append("&ws=").Append(Uri.EscapeDataString(url.AbsoluteUri));
        foreach (var node in _hints.DhtNodes.TakeLast(MaxMagnetNodes)) link.Append("&dht=").Append(Format(node));
        return link.ToString();
    }

    /// <summary>Builds the hybrid or the v1 .torrent.</summary>
    public byte[] BuildTorrent(bool version1) =>
        version1 ? Metainfo.ToVersion1Bytes(GetHints(version1)) : Metainfo.ToEngineBytes(GetHints(version1));

    // Clients that know only v1 ask a web seed for the padding files too. A gateway serves them, but an origin cannot.
    private TorrentSourceHints GetHints(bool version1)
    {
        var needsPadding = version1 && Metainfo.Files.Any(file => file.PadBytes > 0);
        return _origin is null || needsPadding ? _hints : _hints with { WebSeeds = [.. _hints.WebSeeds, _origin] };
    }

    private static List<DnsEndPoint> Parse(IEnumerable<string> addresses) =>
    [
        .. addresses.Select(HostAndPort.Parse).OfType<HostAndPort>().Distinct()
            .Select(address => new DnsEndPoint(address.Host, address.Port)),
    ];

    private static string Format(DnsEndPoint address) => new HostAndPort(address.Host, address.Port).ToString();
}
