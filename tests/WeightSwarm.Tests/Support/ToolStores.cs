using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace WeightSwarm.Tests.Support;

/// <summary>Lays out models on a disk as the programs do that keep them.</summary>
internal static class ToolStores
{
    /// <summary>
    /// A snapshot in the cache of the hub's clients: blobs, links to them, the ref of main, and the list of the
    /// commit's files.
    /// </summary>
    /// <param name="cache">The folder "hub".</param>
    /// <param name="model">ORG/MODEL.</param>
    /// <param name="commit">40 hexadecimal digits.</param>
    /// <param name="files">What was fetched of it.</param>
    /// <param name="others">Paths of the commit's files that were not fetched.</param>
    /// <returns>The snapshot's folder.</returns>
    public static string Hub(
        string cache, string model, string commit, IEnumerable<(string Path, byte[] Content)> files,
        params string[] others)
    {
        var repository = Path.Combine(cache, "models--" + model.Replace("/", "--", StringComparison.Ordinal));
        var snapshot = Path.Combine(repository, "snapshots", commit);
        var listed = others.Select(path => Listed(path, Hash(Encoding.UTF8.GetBytes(path)))).ToList();
        foreach (var (path, content) in files)
        {
            var isLarge = Path.GetExtension(path) is ".safetensors" or ".gguf" or ".bin";
            var blob = isLarge ? Hash(content) : Hash(content)[..40];
            listed.Add(Listed(path, blob));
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

    /// <summary>A model of Ollama.</summary>
    /// <param name="folder">Its folder "models".</param>
    /// <param name="name">HOST/NAMESPACE/MODEL/TAG.</param>
    /// <param name="layers">Kind, such as "model" or "license", and content.</param>
    public static void Ollama(string folder, string name, params (string Kind, byte[] Content)[] layers)
    {
        foreach (var (_, content) in layers) WriteBlob(OllamaBlob(folder, content), content);
        var listed = layers.Select(layer => string.Create(CultureInfo.InvariantCulture,
            $$"""{"mediaType":"application/vnd.ollama.image.{{layer.Kind}}","size":{{layer.Content.Length}},"""
                + $$""" "digest":"sha256:{{Hash(layer.Content)}}"}"""));
        Write(Path.Combine(folder, "manifests", name), Encoding.UTF8.GetBytes(
            $$"""{"schemaVersion":2,"layers":[{{string.Join(',', listed)}}]}"""));
    }

    /// <summary>Where Ollama keeps some content.</summary>
    public static string OllamaBlob(string folder, byte[] content) =>
        Path.Combine(folder, "blobs", $"sha256-{Hash(content)}");

    /// <summary>Writes a file, and makes its folders.</summary>
    public static void Write(string path, byte[] content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, content);
    }

    /// <summary>SHA-256 in hex.</summary>
    public static string Hash(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));

    // Real clients leave an existing blob alone. Rewriting it would make a daemon that serves it withdraw its copy.
    private static void WriteBlob(string path, byte[] content)
    {
        if (!File.Exists(path)) Write(path, content);
    }

    private static string Listed(string path, string blob) => blob.Length == 64
        ? $$""" "{{path}}":{"size":1,"blob_id":"{{blob[..40]}}","lfs_sha256":"{{blob}}"}"""
        : $$""" "{{path}}":{"size":1,"blob_id":"{{blob}}"}""";
}
