using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>A server that a published site or a third party's torrent names for the torrent's files.</summary>
/// <param name="Url">The folder of the files.</param>
/// <param name="Router">The rules for addresses and proxies, which also apply to the server's redirects.</param>
/// <param name="IsOrigin">True for a model's origin, which is asked only if needed. Others are asked at once.</param>
public sealed record ListedWebSeed(OriginUrl Url, OutboundHttpConnector Router, bool IsOrigin)
{
    /// <summary>The most servers that one download asks.</summary>
    internal const int MaxServers = 32;

    /// <summary>Limits the wait after any failure but corrupt data, even if the server asks for more.</summary>
    public long MaxBackoffMs { get; init; } = long.MaxValue;

    /// <summary>How many requests may be open at this server. A hub limits each one; a gateway does not.</summary>
    internal int Connections { get; private init; } = IsOrigin ? OriginThrottle.MaxRequests : 1;

    /// <inheritdoc cref="OriginFileUrls.OnlyFile"/>
    internal Uri? OnlyFile { get; private init; }

    /// <summary>Interprets a torrent's web seed URLs as BEP 19 says, and leaves out those that are unusable.</summary>
    public static IReadOnlyList<ListedWebSeed> ParseAll(
        IEnumerable<string> urls, ThirdPartyTorrent torrent, OutboundHttpConnector router) =>
        [.. urls.Distinct().Select(url => Parse(url, torrent, router)).OfType<ListedWebSeed>().Take(MaxServers)];

    private static ListedWebSeed? Parse(string text, ThirdPartyTorrent torrent, OutboundHttpConnector router)
    {
        text = text.Trim().Replace(" ", "%20", StringComparison.Ordinal);
        var namesFile = torrent.IsSingleFile && !text.EndsWith('/');
        // Only the URL of a file can have a query, since paths are appended to any other.
        if (OriginUrl.Parse(namesFile ? text.Split('?')[0] : text, out _) is not { } url) return null;
        var seed = new ListedWebSeed(url, router, IsOrigin: false) { Connections = OriginThrottle.MaxRequests };
        if (!torrent.IsSingleFile)
            return OriginUrl.Parse(url + Uri.EscapeDataString(torrent.Name), out _) is { } folder
                ? seed with { Url = folder } : null;
        if (!namesFile) return seed;
        return HttpRedirectPolicy.Resolve(new Uri($"{url}"), text) is { } file ? seed with { OnlyFile = file } : null;
    }
}
