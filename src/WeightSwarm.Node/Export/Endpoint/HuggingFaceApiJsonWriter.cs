using System.Text.Json;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>
/// Writes Hugging Face API responses about a model and its files. They never mention alternatives to the plain file
/// URLs, such as chunked storage, because clients would use them.
/// </summary>
internal static class HuggingFaceApiJsonWriter
{
    private const string PlaceholderFolderId = "0000000000000000000000000000000000000000";

    /// <summary>Writes the model info, with file sizes and ids only if requested.</summary>
    public static void WriteInfo(Utf8JsonWriter json, ServedModelRevision revision, bool withBlobs)
    {
        json.WriteStartObject();
        WriteModelFields(json, revision.Revision);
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
    public static void WriteList(Utf8JsonWriter json, IEnumerable<CataloguedRevision> models)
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

    /// <summary>Writes the JSON list of a model's branches, one per revision, with the newest as <c>main</c>.</summary>
    public static void WriteRefs(Utf8JsonWriter json, IReadOnlyList<CataloguedRevision> revisions)
    {
        json.WriteStartObject();
        json.WriteStartArray("branches");
        for (var i = 0; i < revisions.Count; i++)
        {
            var name = i == 0 ? "main" : revisions[i].Branch;
            json.WriteStartObject();
            json.WriteString("name", name);
            json.WriteString("ref", $"refs/heads/{name}");
            json.WriteString("targetCommit", revisions[i].Commit);
            json.WriteEndObject();
        }
        json.WriteEndArray();
        foreach (var other in new[] { "tags", "converts", "pullRequests" })
        {
            json.WriteStartArray(other);
            json.WriteEndArray();
        }
        json.WriteEndObject();
    }

    /// <summary>Writes a revision's JSON commit list. It has one commit, because no history is kept.</summary>
    public static void WriteCommits(Utf8JsonWriter json, CataloguedRevision revision)
    {
        json.WriteStartArray();
        json.WriteStartObject();
        WriteCommit(json, revision);
        json.WriteString("message", "");
        json.WriteStartArray("authors");
        json.WriteStartObject();
        json.WriteString("user", revision.Model.Split('/')[0]);
        json.WriteEndObject();
        json.WriteEndArray();
        json.WriteEndObject();
        json.WriteEndArray();
    }

    /// <summary>
    /// Writes a folder's entries (the root if <paramref name="folder"/> is empty) as one page, because not all clients
    /// paginate. <paramref name="expand"/> adds each file's last commit.
    /// </summary>
    /// <exception cref="ModelEndpointException">There is no such folder.</exception>
    public static void WriteTree(
        Utf8JsonWriter json, ServedModelRevision revision, string folder, bool recursive, bool expand)
    {
        var start = folder.Length == 0 ? "" : $"{folder.TrimEnd('/')}/";
        var files = revision.Files.Where(file => file.Key.StartsWith(start, StringComparison.Ordinal)).ToList();
        if (files.Count == 0) throw ModelEndpointException.FileNotFound(folder, revision.Revision.Commit);
        var folders = new HashSet<string>(StringComparer.Ordinal);
        json.WriteStartArray();
        foreach (var (path, file) in files)
        {
            var isNested = false;
            for (var end = path.IndexOf('/', start.Length); end >= 0; end = path.IndexOf('/', end + 1))
            {
                if ((recursive || !isNested) && folders.Add(path[..end])) WriteFolder(json, path[..end]);
                isNested = true;
            }
            if (recursive || !isNested) WriteFile(json, revision.Revision, file, expand);
        }
        json.WriteEndArray();
    }

    /// <summary>Writes JSON metadata for each of the given paths that exists in the revision.</summary>
    public static void WritePaths(
        Utf8JsonWriter json, ServedModelRevision revision, IEnumerable<string> paths, bool expand)
    {
        json.WriteStartArray();
        foreach (var path in paths)
            if (revision.Files.TryGetValue(path, out var file)) WriteFile(json, revision.Revision, file, expand);
            else if (revision.Files.Keys.Any(key => key.StartsWith($"{path}/", StringComparison.Ordinal)))
                WriteFolder(json, path);
        json.WriteEndArray();
    }

    private static void WriteModelFields(Utf8JsonWriter json, CataloguedRevision revision)
    {
        var (entry, time) = (revision.Entries[0], FormatTime(revision));
        json.WriteString("_id", entry.ModelId.ToString()[..24]);
        json.WriteString("id", revision.Model);
        json.WriteString("modelId", revision.Model);
        json.WriteString("author", revision.Model.Split('/')[0]);
        json.WriteString("sha", revision.Commit);
        json.WriteString("lastModified", time);
        json.WriteString("createdAt", time);
        foreach (var never in new[] { "private", "gated", "disabled" }) json.WriteBoolean(never, false);
        foreach (var none in new[] { "downloads", "likes" }) json.WriteNumber(none, 0);
        json.WriteStartArray("tags");
        json.WriteStringValue($"license:{FormatLicence(entry)}");
        json.WriteEndArray();
        json.WriteStartObject("cardData");
        json.WriteString("license", FormatLicence(entry));
        json.WriteEndObject();
    }

    private static void WriteFile(Utf8JsonWriter json, CataloguedRevision revision, ServedModelFile file, bool expand)
    {
        json.WriteStartObject();
        json.WriteString("type", "file");
        json.WriteString("oid", file.GitId);
        json.WriteNumber("size", file.File.Bytes);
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

    private static void WriteCommit(Utf8JsonWriter json, CataloguedRevision revision)
    {
        json.WriteString("id", revision.Commit);
        json.WriteString("title", "catalogued");
        json.WriteString("date", FormatTime(revision));
    }

    private static string FormatTime(CataloguedRevision revision) => DateTimeOffset
        .FromUnixTimeMilliseconds(revision.AddedMs)
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    // Hugging Face uses lower-case licence identifiers.
    private static string FormatLicence(Entry entry) => entry.Licence.ToLowerInvariant();
}
