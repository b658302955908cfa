using System.Text.Json;
using System.Text.Json.Nodes;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>Adds the upstream hub's other GGUF quantisations to the listing of a model without a Git commit.</summary>
internal static class GgufListingMerger
{
    /// <summary>
    /// Returns the node's listing followed by the hub's other GGUF files. Returns null unless the hub has one of the
    /// node's files, because a stranger's repository may have the same name as a model added from a folder.
    /// </summary>
    public static JsonArray? Merge(ServedModelRevision revision, Action<Utf8JsonWriter> writeOwn, JsonArray hub)
    {
        var hashes = revision.Files.Values.Select(file => file.File.Sha256.ToString()).ToHashSet();
        var files = hub.OfType<JsonObject>().Where(file => ServedModelRevision.IsGguf(GetText(file, "path")))
            .ToLookup(file => hashes.Contains(GetText(file["lfs"] as JsonObject, "oid")));
        if (!files.Contains(true)) return null;
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes)) writeOwn(json);
        var merged = JsonNode.Parse(bytes.ToArray())!.AsArray();
        foreach (var file in files[false].Where(file => revision.MayOmit(GetText(file, "path"))))
            merged.Add(file.DeepClone());
        return merged;
    }

    private static string GetText(JsonObject? item, string name) =>
        item?[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : "";
}
