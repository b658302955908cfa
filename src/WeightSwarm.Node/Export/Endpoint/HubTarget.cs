namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>A parsed Hugging Face URL.</summary>
/// <param name="Verb">The operation, such as resolve, raw, revision, tree or refs; empty for the model itself.</param>
/// <param name="Model">ORG/MODEL, or just MODEL; empty if the URL names none.</param>
/// <param name="Revision">Empty if the URL names none.</param>
/// <param name="Path">The '/'-separated path within the model; may be empty.</param>
internal sealed record HubTarget(string Verb, string Model, string Revision, string Path)
{
    private static readonly string[] _ofFiles = ["resolve", "raw"];
    private static readonly string[] _ofApi =
        ["revision", "tree", "paths-info", "commits", "xet-read-token", "refs"];

    /// <summary>Whether it is below /api/models.</summary>
    public bool IsApi => !_ofFiles.Contains(Verb);

    /// <summary>
    /// Parses a raw request target; null if it names no model. After decoding, a revision such as refs/pr/1 would be
    /// indistinguishable from folders.
    /// </summary>
    public static HubTarget? Of(string target)
    {
        var parts = SegmentsOf(target);
        if (parts is ["api", "models", .. var named]) return Read(named, _ofApi) ?? OfModel(named);
        return Read(parts, _ofFiles);
    }

    /// <summary>Splits a target into decoded segments, ignoring its query.</summary>
    public static string[] SegmentsOf(string target)
    {
        var end = target.IndexOf('?', StringComparison.Ordinal);
        return [.. (end < 0 ? target : target[..end]).Trim('/').Split('/').Select(Uri.UnescapeDataString)];
    }

    private static HubTarget? OfModel(string[] parts) =>
        parts is [_] or [_, _] && parts[0].Length > 0 ? new HubTarget("", string.Join('/', parts), "", "") : null;

    // A model name has one or two segments, followed by the operation.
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
