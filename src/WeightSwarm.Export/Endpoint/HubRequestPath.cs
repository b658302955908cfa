using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// A parsed Hugging Face URL. <c>Operation</c> is resolve, raw, revision, tree, refs or similar, and is empty for the
/// model itself. <c>Model</c> is [datasets/][ORG/]NAME, and <c>Path</c> is a '/'-separated path within it. Parts that
/// the URL omits are empty.
/// </summary>
internal sealed record HubRequestPath(string Operation, string Model, string Revision, string Path)
{
    private static readonly string[] _fileOperations = ["resolve", "raw"];
    private static readonly string[] _refKinds = ["pr", "convert", "heads", "tags"];
    private static readonly string[] _apiOperations =
        ["revision", "tree", "paths-info", "commits", "xet-read-token", "refs", "auth-check"];

    /// <summary>Whether the path is a metadata request under /api rather than a file download.</summary>
    public bool IsApi => !_fileOperations.Contains(Operation);

    /// <summary>Parses decoded path segments; returns null if they name no model or dataset.</summary>
    public static HubRequestPath? Parse(string[] parts) => parts switch
    {
        ["api", "models", .. var named] => ParseOperation(named, _apiOperations) ?? ParseModel(named),
        ["api", "datasets", .. var named] => ToDataset(ParseOperation(named, _apiOperations) ?? ParseModel(named)),
        ["datasets", .. var named] => ToDataset(ParseOperation(named, _fileOperations)),
        _ => ParseOperation(parts, _fileOperations),
    };

    /// <summary>
    /// Splits a request path into URL-decoded segments, ignoring the query string. The path must be undecoded, or the
    /// slashes in a revision such as refs/pr/1 would look like separators.
    /// </summary>
    public static string[] GetSegments(string target)
    {
        var end = target.IndexOf('?', StringComparison.Ordinal);
        return [.. (end < 0 ? target : target[..end]).Trim('/').Split('/').Select(Uri.UnescapeDataString)];
    }

    /// <summary>Returns the URL-decoded segments of a request's path.</summary>
    public static string[] GetSegments(HttpRequest request) =>
        GetSegments(request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget);

    private static HubRequestPath? ToDataset(HubRequestPath? path) =>
        path is null ? null : path with { Model = DatasetName.Prefix + path.Model };

    private static HubRequestPath? ParseModel(string[] parts) =>
        parts is [_] or [_, _] && parts[0].Length > 0 ? new HubRequestPath("", string.Join('/', parts), "", "")
            : null;

    // A model name has one or two segments, followed by the operation.
    private static HubRequestPath? ParseOperation(string[] parts, string[] operations)
    {
        foreach (var at in new[] { 2, 1 })
        {
            if (parts.Length <= at || !operations.Contains(parts[at])) continue;
            var model = string.Join('/', parts[..at]);
            if (parts[at] == "refs") return new HubRequestPath("refs", model, "", "");
            if (parts[at] == "auth-check")
                return new HubRequestPath("auth-check", model, "", string.Join('/', parts[(at + 1)..]));
            // Some proxies decode the slashes in a revision.
            if (parts[(at + 1)..] is ["refs", var kind, var name, .. var path] && _refKinds.Contains(kind))
                return new HubRequestPath(parts[at], model, $"refs/{kind}/{name}", string.Join('/', path));
            if (parts.Length > at + 1)
                return new HubRequestPath(parts[at], model, parts[at + 1], string.Join('/', parts[(at + 2)..]));
        }
        return null;
    }
}
