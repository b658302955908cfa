using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Extends the file list that this node serves for a model with the other GGUF quantisations available upstream, such
/// as on Hugging Face. Used for models whose Git commit is unknown.
/// </summary>
internal static class UpstreamGgufListMerger
{
    /// <summary>
    /// Returns this node's file list for a model, with the upstream repository's other GGUF files appended. Returns
    /// null if no upstream GGUF file has the hash of a catalogued file: that repository may be an unrelated one with
    /// the same name. The request's cursor applies to the merged list.
    /// </summary>
    /// <exception cref="ModelEndpointException">The cursor is invalid.</exception>
    public static JsonArray? Merge(
        ServedModelRevision revision, Action<Utf8JsonWriter> writeOwn, JsonArray hub, HttpContext context)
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
        var paths = merged.Select(entry => GetText(entry as JsonObject, "path"));
        merged.RemoveRange(0, FileListCursor.CountSkipped(context.Request, paths));
        return merged;
    }

    private static string GetText(JsonObject? item, string name) =>
        item?[name] is JsonValue value && value.TryGetValue<string>(out var text) ? text : "";
}
