using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Writes Hugging Face API responses about a model and its files. The responses omit other download methods, such as
/// Xet chunked storage, because clients would prefer them and this node serves only plain file URLs.
/// </summary>
internal static class HubApiJsonWriter
{
    private const string PlaceholderFolderId = "0000000000000000000000000000000000000000";

    private static readonly (string Kind, string Prefix)[] _refKinds =
    [
        ("branches", "refs/heads/"), ("tags", "refs/tags/"), ("converts", "refs/convert/"),
        ("pullRequests", "refs/pr/"),
    ];

    /// <summary>Writes the model info, with file sizes and ids only if requested.</summary>
    public static void WriteInfo(
        Utf8JsonWriter json, ServedModelRevision revision, InferenceTaskMetadata task, JsonElement? config,
        bool withBlobs)
    {
        json.WriteStartObject();
        WriteModelFields(json, revision.Revision);
        if (task.PipelineTag.Length > 0) json.WriteString("pipeline_tag", task.PipelineTag);
        if (task.Library.Length > 0) json.WriteString("library_name", task.Library);
        WriteConfig(json, revision, config);
        WriteParameters(json, revision);
        json.WriteStartArray("siblings");
        foreach (var (path, file) in revision.Files)
        {
            json.WriteStartObject();
            json.WriteString("rfilename", path);
            if (withBlobs)
            {
                json.WriteNumber("size", file.File.Bytes);
                json.WriteString("blobId", file.GitId);
                if (file.IsPointer) WritePointer(json, "sha256", file);
            }
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteEndObject();
    }

    /// <summary>Writes a list of models without their files.</summary>
    public static void WriteList(Utf8JsonWriter json, IEnumerable<ModelRevision> models)
    {
        json.WriteStartArray();
        foreach (var model in models)
        {
            json.WriteStartObject();
            WriteModelFields(json, model);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    /// <summary>
    /// Writes a model's recorded branches, tags and pull requests. Each revision other than <c>main</c> is also listed
    /// under its <see cref="ModelRevision.Branch"/>, unless it is history.
    /// </summary>
    public static void WriteRefs(Utf8JsonWriter json, IReadOnlyList<ModelRevision> revisions)
    {
        var refs = revisions.SelectMany((revision, i) => revision.Refs
            .Select(one => one.Name.StartsWith("refs/", StringComparison.Ordinal) ? one.Name
                : $"refs/{(one.IsTag ? "tags" : "heads")}/{one.Name}")
            .Prepend($"refs/heads/{(i == 0 && !revision.IsOffMain ? "main" : revision.Branch)}")
            .Skip(revision.IsHistory ? 1 : 0)
            .Select(name => (Name: name, revision.Commit))).ToList();
        json.WriteStartObject();
        foreach (var (kind, prefix) in _refKinds)
        {
            json.WriteStartArray(kind);
            foreach (var (name, commit) in refs.Where(one => one.Name.StartsWith(prefix, StringComparison.Ordinal)))
            {
                json.WriteStartObject();
                json.WriteString("name", name[prefix.Length..]);
                json.WriteString("ref", name);
                json.WriteString("targetCommit", commit);
                json.WriteEndObject();
            }
            json.WriteEndArray();
        }
        json.WriteEndObject();
    }

    /// <summary>Writes a revision's JSON commit list. It has one commit, because parents are not recorded.</summary>
    public static void WriteCommits(Utf8JsonWriter json, ModelRevision revision)
    {
        json.WriteStartArray();
        json.WriteStartObject();
        WriteCommit(json, revision);
        json.WriteString("message", "");
        json.WriteStartArray("authors");
        json.WriteStartObject();
        json.WriteString("user", revision.Id.Split('/')[0]);
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
        json.WriteEndArray();
    }

    /// <summary>Lists the entries of a folder (empty for the root). A subfolder has no file.</summary>
    /// <exception cref="ModelEndpointException">There is no such folder.</exception>
    public static List<(string Path, ServedModelFile? File)> ListTree(
        ServedModelRevision revision, string folder, bool recursive)
    {
        var start = folder.Length == 0 ? "" : $"{folder.TrimEnd('/')}/";
        var folders = new HashSet<string>(StringComparer.Ordinal);
        List<(string, ServedModelFile?)> entries = [];
        foreach (var (path, file) in revision.Files.Where(one => one.Key.StartsWith(start, StringComparison.Ordinal)))
        {
            var isNested = false;
            for (var end = path.IndexOf('/', start.Length); end >= 0; end = path.IndexOf('/', end + 1))
            {
                if ((recursive || !isNested) && folders.Add(path[..end])) entries.Add((path[..end], null));
                isNested = true;
            }
            if (recursive || !isNested) entries.Add((path, file));
        }
        return entries.Count > 0 ? entries : throw revision.CreateNotFoundError(folder.TrimEnd('/'));
    }

    /// <summary>
    /// Writes entries of a folder in one page, because some clients never ask for a second.
    /// <paramref name="expand"/> adds each file's last commit. <paramref name="preventCaching"/> stops huggingface_hub
    /// from caching an incomplete listing, which it would later use with other servers too.
    /// </summary>
    public static void WriteTree(
        Utf8JsonWriter json, ModelRevision revision, List<(string Path, ServedModelFile? File)> entries, bool expand,
        bool preventCaching)
    {
        var files = entries.Select(entry => entry.File).OfType<ServedModelFile>();
        var marked = preventCaching ? files.MinBy(file => (file.IsPointer, file.File.Bytes)) : null;
        json.WriteStartArray();
        foreach (var (path, file) in entries)
            if (file is null) WriteFolder(json, path);
            else WriteFile(json, revision, file, expand, file == marked);
        json.WriteEndArray();
    }

    /// <summary>Writes JSON metadata for each of the given paths that exists in the revision.</summary>
    public static void WritePaths(
        Utf8JsonWriter json, ServedModelRevision revision, IEnumerable<string> paths, bool expand)
    {
        json.WriteStartArray();
        foreach (var path in paths.Distinct())
            if (revision.Files.TryGetValue(path, out var file)) WriteFile(json, revision.Revision, file, expand);
            else if (revision.HasFolder(path)) WriteFolder(json, path);
        json.WriteEndArray();
    }

    /// <summary>
    /// Writes the JSON manifest that tells llama.cpp and ramalama which GGUF files to download for one quantisation of
    /// a model.
    /// </summary>
    public static void WriteGgufFiles(Utf8JsonWriter json, ServedModelFile weights, ServedModelFile? projector)
    {
        json.WriteStartObject();
        foreach (var (name, file) in new[] { ("ggufFile", weights), ("mmprojFile", projector) })
        {
            if (file is null) continue;
            json.WriteStartObject(name);
            json.WriteString("rfilename", file.File.Path);
            json.WriteString("blobId", $"sha256:{file.File.Sha256}");
            json.WriteNumber("size", file.File.Bytes);
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }

    // Like Hugging Face, reports only the keys that tell a client how to load the model.
    private static void WriteConfig(Utf8JsonWriter json, ServedModelRevision revision, JsonElement? config)
    {
        if (!revision.Files.ContainsKey("config.json")) return;
        json.WriteStartObject("config");
        if (config is { } root)
        {
            foreach (var key in root.EnumerateObject())
                if (key.Name is "architectures" or "model_type" or "auto_map" or "quantization_config")
                    key.WriteTo(json);
        }
        else if (revision.Best.Entry.WeightMetadata is { Architecture: [>= 'A' and <= 'Z', ..] className })
        {
            json.WriteStartArray("architectures");
            json.WriteStringValue(className);
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    private static void WriteParameters(Utf8JsonWriter json, ServedModelRevision revision)
    {
        var weights = revision.Files.Where(file => file.Key.EndsWith(".safetensors", StringComparison.Ordinal))
            .Select(file => file.Value.Content.Entry.WeightMetadata).MaxBy(one => one?.Parameters ?? 0);
        if (weights is not { Parameters: > 0 }) return;
        json.WriteStartObject("safetensors");
        json.WriteStartObject("parameters");
        foreach (var dtype in weights.Dtypes) json.WriteNumber(dtype.Dtype, dtype.Parameters);
        json.WriteEndObject();
        json.WriteNumber("total", weights.Parameters);
        json.WriteEndObject();
    }

    private static void WriteModelFields(Utf8JsonWriter json, ModelRevision revision)
    {
        var (entry, time) = (revision.Best.Entry, FormatTime(revision));
        json.WriteString("_id", entry.RepositoryId.Length > 0 ? entry.RepositoryId
            : HubJsonParser.SubstituteIdPrefix + entry.ModelId.ToString()[..16]);
        json.WriteString("id", revision.Id);
        json.WriteString("modelId", revision.Id);
        json.WriteString("author", revision.Id.Split('/')[0]);
        json.WriteString("sha", revision.Commit);
        json.WriteString("lastModified", time);
        json.WriteString("createdAt", time);
        foreach (var never in new[] { "private", "gated", "disabled" }) json.WriteBoolean(never, false);
        foreach (var none in new[] { "downloads", "likes" }) json.WriteNumber(none, 0);
        json.WriteStartArray("tags");
        foreach (var tag in ServedModelRevision.ListTags(revision)) json.WriteStringValue(tag);
        json.WriteEndArray();
        json.WriteStartObject("cardData");
        json.WriteString("license", FormatLicence(entry));
        json.WriteEndObject();
    }

    private static void WriteFile(
        Utf8JsonWriter json, ModelRevision revision, ServedModelFile file, bool expand, bool isMarked = false)
    {
        json.WriteStartObject();
        json.WriteString("type", "file");
        json.WriteString("oid", file.GitId);
        json.WriteNumber("size", file.File.Bytes);
        // huggingface_hub does not store a listing that has an invalid Xet hash.
        if (isMarked) json.WriteString("xetHash", "");
        if (file.IsPointer) WritePointer(json, "oid", file);
        json.WriteString("path", file.File.Path);
        if (expand)
        {
            json.WriteStartObject("lastCommit");
            WriteCommit(json, revision);
            json.WriteEndObject();
        }
        json.WriteEndObject();
    }

    // Clients do not use a folder's real object id.
    private static void WriteFolder(Utf8JsonWriter json, string path)
    {
        json.WriteStartObject();
        json.WriteString("type", "directory");
        json.WriteString("oid", PlaceholderFolderId);
        json.WriteNumber("size", 0);
        json.WriteString("path", path);
        json.WriteEndObject();
    }

    private static void WritePointer(Utf8JsonWriter json, string hashName, ServedModelFile file)
    {
        json.WriteStartObject("lfs");
        json.WriteString(hashName, file.File.Sha256.ToString());
        json.WriteNumber("size", file.File.Bytes);
        json.WriteNumber("pointerSize", file.Pointer.Length);
        json.WriteEndObject();
    }

    private static void WriteCommit(Utf8JsonWriter json, ModelRevision revision)
    {
        json.WriteString("id", revision.Commit);
        json.WriteString("title", "catalogued");
        json.WriteString("date", FormatTime(revision));
    }

    private static string FormatTime(ModelRevision revision) => DateTimeOffset
        .FromUnixTimeMilliseconds(revision.AddedMs)
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    // Hugging Face uses lower-case licence identifiers.
    private static string FormatLicence(CatalogueEntry entry) => entry.Licence.ToLowerInvariant();
}
