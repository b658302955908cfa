namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>What an address on a hub names.</summary>
/// <param name="Verb">What is asked of the model: resolve, raw, revision, tree, refs, and others; empty: the model
/// itself.</param>
/// <param name="Model">ORG/MODEL, or the model's own name alone; empty where the address names none.</param>
/// <param name="Revision">Empty where none is named.</param>
/// <param name="Path">In the model, '/' between segments; may be empty.</param>
internal sealed record HubTarget(string Verb, string Model, string Revision, string Path)
{
    private static readonly string[] _ofFiles = ["resolve", "raw"];
    private static readonly string[] _ofApi =
        ["revision", "tree", "paths-info", "commits", "xet-read-token", "refs"];

    /// <summary>Whether it is below /api/models.</summary>
    public bool IsApi => !_ofFiles.Contains(Verb);

    /// <summary>
    /// Reads the target of a request as it was sent: in a decoded path a revision such as refs/pr/1 could not be told
    /// from folders. Null for what names no model.
    /// </summary>
    public static HubTarget? Of(string target)
    {
        var parts = SegmentsOf(target);
        if (parts is ["api", "models", .. var named]) return Read(named, _ofApi) ?? OfModel(named);
        return Read(parts, _ofFiles);
    }

    /// <summary>The segments of a target, decoded, without its query.</summary>
    public static string[] SegmentsOf(string target)
    {
        var end = target.IndexOf('?', StringComparison.Ordinal);
        return [.. (end < 0 ? target : target[..end]).Trim('/').Split('/').Select(Uri.UnescapeDataString)];
    }

    private static HubTarget? OfModel(string[] parts) =>
        parts is [_] or [_, _] && parts[0].Length > 0 ? new HubTarget("", string.Join('/', parts), "", "") : null;

    // A model's name has one part or two, and the verb stands behind it.
    private static HubTarget? Read(string[] parts, string[] verbs)
    {
        foreach (var at in new[] { 2, 1 })
        {
            if (parts.Length <= at || !verbs.Contains(parts[at])) continue;
            var model = string.Join('/', parts[..at]);
            if (parts[at] == "refs") return new HubTarget("refs", model, "", "");
            if (parts.Length > at + 1)
                return new HubTarget(parts[at], model, parts[at + 1], string.Join('/', parts[(at + 2)..]));
        }
        return null;
    }
}
