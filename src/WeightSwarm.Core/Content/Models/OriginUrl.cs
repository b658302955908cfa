namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// An immutable HTTP base URL for a model's files, such as https://huggingface.co/ORG/MODEL/resolve/COMMIT/. Downloads
/// from it are verified like those from peers. The server never counts as a replica, because it can disappear at any
/// time.
/// </summary>
public sealed record OriginUrl
{
    /// <summary>Maximum length of the URL, in characters.</summary>
    public const int MaxUrlLength = 512;

    private readonly Uri _prefix;

    private OriginUrl(Uri prefix) => _prefix = prefix;

    /// <summary>The scheme, host and port, which identify the server across all the models it hosts.</summary>
    public string Server => _prefix.GetLeftPart(UriPartial.Authority);

    /// <summary>The host name, or IP address without brackets.</summary>
    public string Host => _prefix.DnsSafeHost;

    /// <summary>
    /// Parses the base URL of a model's files. On failure, returns null and sets <paramref name="error"/> to a phrase
    /// such as "is not an absolute URL".
    /// </summary>
    public static OriginUrl? Parse(string text, out string error)
    {
        error = Validate(text, out var uri);
        return error.Length == 0 ? new OriginUrl(uri!) : null;
    }

    /// <summary>Returns the URL of a file, given its path in the manifest.</summary>
    public Uri GetFileUrl(string path) => new(
        _prefix.AbsoluteUri + string.Join('/', path.Split('/').Select(Uri.EscapeDataString)), UriKind.Absolute);

    /// <summary>
    /// Returns the web seed URL (BEP 19) for a torrent with the given name. Clients append the torrent's name, so this
    /// is the URL without its last segment. Returns null if that segment is not the name.
    /// </summary>
    public Uri? GetWebSeedUrl(string name)
    {
        var suffix = Uri.EscapeDataString(name) + "/";
        return _prefix.AbsolutePath.EndsWith("/" + suffix, StringComparison.Ordinal)
            ? new Uri(_prefix.AbsoluteUri[..^suffix.Length], UriKind.Absolute)
            : null;
    }

    /// <summary>Returns the URL with a trailing slash.</summary>
    public override string ToString() => _prefix.AbsoluteUri;

    private static string Validate(string text, out Uri? uri)
    {
        uri = null;
        if (text.Length > MaxUrlLength) return $"has {text.Length} characters; {MaxUrlLength} is the limit";
        if (text.Any(c => c is <= ' ' or > '~')) return "has characters that must be escaped in a URL";
        if (!Uri.TryCreate(text.EndsWith('/') ? text : text + "/", UriKind.Absolute, out uri))
            return "is not an absolute URL";
        if (uri.Scheme != Uri.UriSchemeHttps && uri.Scheme != Uri.UriSchemeHttp)
            return $"has the scheme {uri.Scheme}; only http and https are supported";
        if (uri.UserInfo.Length > 0) return "has a user name or password, which everyone in the network could read";
        if (text.Contains('?') || text.Contains('#')) return "has a query or a fragment; give only the folder's URL";
        return uri.Host.Length == 0 ? "has no host" : "";
    }
}
