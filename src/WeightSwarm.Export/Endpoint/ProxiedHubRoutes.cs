namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Decides which requests may be forwarded to the Hugging Face-compatible server in <c>hub.fallback</c>, and builds
/// their URLs.
/// </summary>
internal static class ProxiedHubRoutes
{
    /// <summary>Whether decoded path segments name <c>paths-info</c>, the only read operation that uses POST.</summary>
    public static bool IsPathsInfo(string[] parts) => parts switch
    {
        ["api", "models" or "datasets" or "spaces" or "kernels", .. var rest] =>
            rest is [_, "paths-info", _] or [_, _, "paths-info", _],
        _ => parts is ["api", "buckets", _, _, "paths-info"],
    };

    /// <summary>
    /// Whether a read of a URL, given as decoded path segments, may be forwarded. That covers the API and the files of
    /// any type of repository, because the hub adds new ones. It covers no web page, whether the hub's or this node's.
    /// </summary>
    public static bool IsForwardable(string[] parts) => parts.All(IsPlain) && parts switch
    {
        // The dashboard's URLs start with a tilde and a secret.
        [['~', ..], ..] => false,
        ["api", _, ..] => !IsPrivileged(parts),
        ["v2", _, _, "manifests" or "blobs", _] => true,
        // The operation follows [TYPE/][ORG/]NAME.
        _ => parts.SkipLast(1).Take(1..4).Any(part => part is "resolve" or "raw"),
    };

    /// <summary>
    /// Builds a URL on a Hugging Face-compatible server from path segments. <paramref name="query"/> is empty or starts
    /// with '?'.
    /// </summary>
    public static Uri GetUrl(Uri hub, string[] parts, string query) =>
        new(hub.AbsoluteUri + FormatPath(parts) + query);

    /// <summary>Encodes path segments, without a leading slash.</summary>
    public static string FormatPath(string[] parts) =>
        string.Join('/', parts.Select(Uri.EscapeDataString)).Replace("%3A", ":", StringComparison.Ordinal);

    /// <summary>Returns a request's URL path segments with the model name and revision replaced.</summary>
    public static string[] Pin(HubRequestPath target, string name, string revision)
    {
        if (!target.IsApi) return [.. name.Split('/'), target.Operation, revision, .. target.Path.Split('/')];
        var api = GetApiPath(name, target.Operation is "" ? "revision" : target.Operation);
        return target.Path.Length > 0 ? [.. api, revision, target.Path] : [.. api, revision];
    }

    public static string[] GetApiPath(string repository, string operation) =>
        ["api", .. DatasetName.GetTypedPath(repository).Split('/'), operation];

    /// <summary>Whether an API route returns an account's settings, or a token that permits uploads.</summary>
    private static bool IsPrivileged(string[] parts)
    {
        var names = string.Join('/', parts).Split('/', '\\');
        return names[1].Equals("settings", StringComparison.OrdinalIgnoreCase)
            || names.Contains("xet-write-token", StringComparer.OrdinalIgnoreCase);
    }

    // A server that decodes a segment could otherwise be led to another route.
    private static bool IsPlain(string part) => part.Split('/', '\\').All(name => name is not ("" or "." or ".."));
}
