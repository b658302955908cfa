using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Tests.Support;

/// <summary>Writes models to disk in the layouts that other tools use.</summary>
internal static class ToolStores
{
    /// <summary>
    /// Writes a Hugging Face cache snapshot: blobs, symbolic links to them, the main ref and the commit's file list.
    /// </summary>
    /// <param name="cache">The "hub" folder.</param>
    /// <param name="model">ORG/MODEL.</param>
    /// <param name="commit">40 hexadecimal digits.</param>
    /// <param name="files">The downloaded files.</param>
    /// <param name="others">Paths of the commit's files that were not downloaded.</param>
    /// <returns>The snapshot's folder.</returns>
    public static string Hub(
        string cache, string model, string commit, IEnumerable<(string Path, byte[] Content)> files,
        params string[] others)
    {
        var repository = Path.Combine(cache, "models--" + model.Replace("/", "--", StringComparison.Ordinal));
        var snapshot = Path.Combine(repository, "snapshots", commit);
        var listed = others.Select(path => FormatTreeEntry(path, Hash(Encoding.UTF8.GetBytes(path)))).ToList();
        foreach (var (path, content) in files)
        {
            var isLarge = Path.GetExtension(path) is ".safetensors" or ".gguf" or ".bin";
            var blob = isLarge ? Hash(content) : GitObject.ComputeId("blob", content);
            listed.Add(FormatTreeEntry(path, blob));
            WriteBlob(Path.Combine(repository, "blobs", blob), content);
            var up = string.Concat(Enumerable.Repeat("../", 2 + path.Count(c => c == '/')));
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(snapshot, path))!);
            File.CreateSymbolicLink(Path.Combine(snapshot, path), $"{up}blobs/{blob}");
        }
        Directory.CreateDirectory(snapshot);
        Write(Path.Combine(repository, "refs", "main"), Encoding.ASCII.GetBytes(commit));
        Write(Path.Combine(repository, "trees", commit + ".json"), Encoding.UTF8.GetBytes(
            """{"format_version":1,"files":{""" + string.Join(',', listed) + "}}"));
        return snapshot;
    }

    /// <summary>Writes an Ollama model.</summary>
    /// <param name="folder">Ollama's "models" folder.</param>
    /// <param name="name">HOST/NAMESPACE/MODEL/TAG.</param>
    /// <param name="layers">The kind (such as "model" or "license") and content of each layer.</param>
    public static void Ollama(string folder, string name, params (string Kind, byte[] Content)[] layers)
    {
        foreach (var (_, content) in layers) WriteBlob(OllamaBlob(folder, content), content);
        var listed = layers.Select(layer => string.Create(CultureInfo.InvariantCulture,
            $$"""{"mediaType":"application/vnd.ollama.image.{{layer.Kind}}","size":{{layer.Content.Length}},"""
                + $$""" "digest":"sha256:{{Hash(layer.Content)}}"}"""));
        Write(Path.Combine(folder, "manifests", name), Encoding.UTF8.GetBytes(
            $$"""{"schemaVersion":2,"layers":[{{string.Join(',', listed)}}]}"""));
    }

    /// <summary>Returns the path of the Ollama blob for the given content.</summary>
    public static string OllamaBlob(string folder, byte[] content) =>
        Path.Combine(folder, "blobs", $"sha256-{Hash(content)}");

    /// <summary>Writes a file, creating its parent folders.</summary>
    public static void Write(string path, byte[] content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, content);
        WrittenFile.WaitUntilClosed(path);
    }

    /// <summary>SHA-256 in hex.</summary>
    public static string Hash(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));

    // Real clients leave an existing blob alone. Rewriting it would make a daemon that serves it withdraw its copy.
    private static void WriteBlob(string path, byte[] content)
    {
        if (!File.Exists(path)) Write(path, content);
    }

    private static string FormatTreeEntry(string path, string blob) => blob.Length == 64
        ? $$""" "{{path}}":{"size":1,"blob_id":"{{blob[..40]}}","lfs_sha256":"{{blob}}"}"""
        : $$""" "{{path}}":{"size":1,"blob_id":"{{blob}}"}""";
}
