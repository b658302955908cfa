namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// An HTTP or SOCKS proxy. The credentials, which may be empty, are kept apart from the address, which is safe to show:
/// a scheme (http, https, socks4, socks4a or socks5), host and port.
/// </summary>
public sealed record ProxyEndpoint(Uri Address, string User, string Password)
{
    private const int SocksPort = 1080;

    /// <summary>Whether the owner named this proxy in <c>hub.proxy</c>, not only in an environment variable.</summary>
    public bool IsConfigured { get; init; }

    /// <summary>Whether the proxy needs a user name or password.</summary>
    public bool HasCredentials => User.Length > 0 || Password.Length > 0;

    /// <summary>Parses <c>[SCHEME://][USER[:PASSWORD]@]HOST[:PORT]</c>; null if the text is not of that form.</summary>
    internal static ProxyEndpoint? Parse(string text)
    {
        var (scheme, rest) = text.Trim().Split("://", 2) is [var given, var after]
            ? (given.ToLowerInvariant(), after) : ("http", text.Trim());
        // The proxy always resolves host names, so socks5h is the same as socks5.
        if (scheme == "socks5h") scheme = "socks5";
        if (scheme is not ("http" or "https" or "socks4" or "socks4a" or "socks5")) return null;
        // Passwords are often pasted without escaping, which Uri rejects.
        var at = rest.LastIndexOf('@');
        if (!Uri.TryCreate($"{scheme}://{rest[(at + 1)..]}", UriKind.Absolute, out var url)
            || url is not { Host.Length: > 0, PathAndQuery: "/", Fragment: "" }) return null;
        var credentials = rest[..Math.Max(0, at)].Split(':', 2).Select(Uri.UnescapeDataString).ToArray();
        return new ProxyEndpoint(
            url.Port < 0 ? new UriBuilder(url) { Port = SocksPort }.Uri : url, credentials[0],
            credentials.Length > 1 ? credentials[1] : "");
    }

    /// <summary>Returns the address without the credentials.</summary>
    public override string ToString() => Address.GetLeftPart(UriPartial.Authority);
}
