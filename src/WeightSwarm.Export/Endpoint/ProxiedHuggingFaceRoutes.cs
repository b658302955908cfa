namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Decides which requests may be forwarded to the Hugging Face-compatible server in <c>hub.fallback</c>, and builds
/// their URLs.
/// </summary>
internal static class ProxiedHuggingFaceRoutes
{
    /// <summary>Whether decoded path segments name <c>paths-info</c>, the only read operation that uses POST.</summary>
    public static bool IsPathsInfo(string[] parts) =>
        parts is ["api", _, _, "paths-info", _] or ["api", _, _, _, "paths-info", _];

    /// <summary>Whether a URL, given as decoded path segments, reads from a Hugging Face repository.</summary>
    public static bool IsForwardable(string[] parts) => parts.All(IsPlain) && parts
        is ["api", "models" or "datasets" or "spaces", _, ..] or ["api", "whoami-v2"]
        or [not "api", "resolve" or "raw", _, _, ..] or [not "api", _, "resolve" or "raw", _, _, ..]
        or ["datasets" or "spaces", _, _, "resolve" or "raw", _, _, ..]
        or ["v2", _, _, "manifests" or "blobs", _];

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
    public static string[] Pin(HuggingFaceRequestPath target, string name, string revision)
    {
        if (!target.IsApi) return [.. name.Split('/'), target.Operation, revision, .. target.Path.Split('/')];
        var api = GetApiPath(name, target.Operation is "" ? "revision" : target.Operation);
        return target.Path.Length > 0 ? [.. api, revision, target.Path] : [.. api, revision];
    }

    public static string[] GetApiPath(string repository, string operation) =>
        ["api", .. DatasetName.GetTypedPath(repository).Split('/'), operation];

    // A server that decodes a segment could otherwise be led to another route.
    private static bool IsPlain(string part) => part.Split('/', '\\').All(name => name is not ("" or "." or ".."));
}
