using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Import.Sites;

/// <summary>The public base URL of a gateway, and the paths below it; see docs/spec/site.md.</summary>
public sealed record GatewayUrl
{
    // Leaves space for a model's id and folder in an OriginUrl.
    private const int MaxLength = 200;

    private readonly string _root;

    private GatewayUrl(string root) => _root = root;

    /// <summary>Parses a URL. On failure, returns null and a predicate such as "is not an absolute URL".</summary>
    public static GatewayUrl? Parse(string text, out string error)
    {
        if (OriginUrl.Parse(text, out error)?.ToString().TrimEnd('/') is not { } root) return null;
        if (root.Length <= MaxLength) return new GatewayUrl(root);
        error = $"has {root.Length} characters; {MaxLength} is the limit";
        return null;
    }

    /// <summary>Parses URLs, leaving out invalid and repeated ones.</summary>
    public static IReadOnlyList<GatewayUrl> ParseAll(IEnumerable<string> texts) =>
        [.. texts.Select(text => Parse(text, out _)).OfType<GatewayUrl>().Distinct()];

    /// <summary>Lists the web seeds of a site's model: its gateways, and its origin if it has one.</summary>
    public static IEnumerable<ListedWebSeed> ListWebSeeds(
        IEnumerable<GatewayUrl> gateways, string origin, ModelContent content, OutboundHttpConnector router)
    {
        foreach (var gateway in gateways)
            if (gateway.GetFolder(content) is { } folder)
                yield return new(folder, router, IsOrigin: false);
        if (OriginUrl.Parse(origin, out _) is { } url) yield return new(url, router, IsOrigin: true);
    }

    /// <summary>Returns the URL to which a BitTorrent client appends the torrent's name and a path (BEP 19).</summary>
    public Uri GetWebSeed(Hash256 model) => new($"{_root}/seed/{model}/");

    /// <summary>Returns the folder of a model's files; null if the torrent's name is too long for a URL.</summary>
    public OriginUrl? GetFolder(ModelContent content) => OriginUrl.Parse(
        GetWebSeed(content.Entry.ModelId).AbsoluteUri + Uri.EscapeDataString(content.Metainfo.Name), out _);

    /// <summary>Returns the URL without a final slash, as <c>HF_ENDPOINT</c> needs it.</summary>
    public override string ToString() => _root;
}
