namespace WeightSwarm.Platform.Runtime;

/// <summary>Proxy settings from one source, as in the usual environment variables. Each may be empty.</summary>
/// <param name="Https">The proxy for https URLs. May contain a password.</param>
/// <param name="Http">The proxy for http URLs. May contain a password.</param>
/// <param name="NoProxy">The hosts to reach directly, separated by commas or spaces.</param>
public sealed record ProxyEnvironmentVariables(string Https, string Http, string NoProxy)
{
    /// <summary>Empty settings: no proxies, and no hosts that bypass them.</summary>
    public static ProxyEnvironmentVariables None { get; } = new("", "", "");

    /// <summary>Reads HTTPS_PROXY, HTTP_PROXY, ALL_PROXY and NO_PROXY. The lower-case names take precedence.</summary>
    public static ProxyEnvironmentVariables FromEnvironment(Func<string, string?> environment)
    {
        return new ProxyEnvironmentVariables(
            Read("https_proxy", "HTTPS_PROXY", "all_proxy", "ALL_PROXY"),
            Read("http_proxy", "HTTP_PROXY", "all_proxy", "ALL_PROXY"), Read("no_proxy", "NO_PROXY"));

        string Read(params string[] names) =>
            names.Select(name => environment(name)?.Trim() ?? "").FirstOrDefault(value => value.Length > 0, "");
    }

    /// <summary>Returns a copy that is safe to store.</summary>
    public ProxyEnvironmentVariables WithoutCredentials() =>
        new($"{ProxyEndpoint.Parse(Https)}", $"{ProxyEndpoint.Parse(Http)}", NoProxy);

    /// <summary>Returns the proxy for a URL's scheme, as written; empty if there is none.</summary>
    public string GetProxyText(Uri url) => url.Scheme == Uri.UriSchemeHttps ? Https : Http;

    /// <summary>
    /// Whether <see cref="NoProxy"/> covers a URL. An entry is <c>*</c>, an address range, or an address or domain
    /// with an optional port. A domain includes its subdomains.
    /// </summary>
    public bool Bypasses(Uri url) =>
        NoProxy.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries).Any(entry => Matches(entry, url));

    /// <summary>Returns the proxies' addresses without their credentials.</summary>
    public override string ToString() => $"https: {ProxyEndpoint.Parse(Https)}, http: {ProxyEndpoint.Parse(Http)}";

    private static bool Matches(string entry, Uri url)
    {
        if (entry == "*") return true;
        var host = url.IdnHost.TrimEnd('.');
        if (IPAddress.TryParse(host, out var address))
            return IPNetwork.TryParse(entry, out var range) ? range.Contains(address)
                : IPEndPoint.TryParse(entry, out var one) && one.Address.Equals(address)
                    && (one.Port == 0 || one.Port == url.Port);
        var port = FormattableString.Invariant($":{url.Port}");
        var domain = (entry.EndsWith(port, StringComparison.Ordinal) ? entry[..^port.Length] : entry)
            .TrimStart('*').Trim('.');
        return $".{host}".EndsWith($".{domain}", StringComparison.OrdinalIgnoreCase);
    }
}
