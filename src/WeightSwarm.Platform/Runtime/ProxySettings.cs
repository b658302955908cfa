namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// Selects the proxy for requests to Hugging Face or a mirror that the owner chose. The calling CLI's environment
/// variables take precedence, then the configuration, then the daemon's environment variables.
/// </summary>
public sealed record ProxySettings
{
    /// <summary>The proxy environment variables of the CLI process that made the request.</summary>
    public ProxyEnvironmentVariables Caller { get; init; } = ProxyEnvironmentVariables.None;

    /// <summary>The settings <c>hub.proxy</c> and <c>hub.no-proxy</c>.</summary>
    public ProxyEnvironmentVariables Configured { get; init; } = ProxyEnvironmentVariables.None;

    /// <summary>The proxy environment variables that the daemon was started with.</summary>
    public ProxyEnvironmentVariables Inherited { get; init; } = ProxyEnvironmentVariables.None;

    /// <summary>Returns the proxy for a URL, or null to connect directly. Loopback URLs never use a proxy.</summary>
    /// <exception cref="FormatException">The variable that applies is not a proxy's URL.</exception>
    public ProxyEndpoint? Select(Uri url)
    {
        if (url.IsLoopback || Caller.Bypasses(url) || Configured.Bypasses(url)) return null;
        if (Caller.GetProxyText(url).Length == 0 && Inherited.Bypasses(url)) return null;
        var texts = new[] { Caller, Configured, Inherited }.Select(source => source.GetProxyText(url))
            .Where(text => text.Length > 0).ToList();
        if (texts.Count == 0) return null;
        // The value is not quoted, because it may contain a password.
        var proxy = ProxyEndpoint.Parse(texts[0]) ?? throw new FormatException(
            $"the proxy in {url.Scheme.ToUpperInvariant()}_PROXY or ALL_PROXY is not a valid URL: use the form " +
            "http://HOST:PORT or socks5://HOST:PORT");
        // A job stores its proxy without the password, which the daemon's own settings may have.
        var withCredentials = texts.Select(ProxyEndpoint.Parse)
            .FirstOrDefault(other => other is { HasCredentials: true } && other.Address == proxy.Address);
        return (withCredentials ?? proxy) with
        {
            IsConfigured = ProxyEndpoint.Parse(Configured.GetProxyText(url))?.Address == proxy.Address,
        };
    }
}
