using System.Globalization;
using System.Text;
using Google.Protobuf;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Tests.Core.Content.Provenance;

/// <summary>An in-memory git repository.</summary>
internal sealed class TestRepository
{
    private readonly Dictionary<string, byte[]> _trees = [], _blobs = [];
    private readonly List<ManifestFile> _files = [];
    private readonly SortedDictionary<string, (string Mode, string Id)> _items = new(StringComparer.Ordinal);

    /// <summary>The commit's parent header lines.</summary>
    public string Parents { get; init; } = "";

    public string Signature { get; init; } = "";

    /// <summary>Adds a file that is stored in the repository itself.</summary>
    public TestRepository AddFile(string path, string text, string mode = "100644", bool isInModel = true)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        _items[path] = (mode, StoreObject(_blobs, "blob", bytes));
        if (isInModel) Add(path, Hash256.Compute(bytes), bytes.Length);
        return this;
    }

    /// <summary>Adds a file that is stored as a Git LFS pointer.</summary>
    public TestRepository AddLfsFile(string path, long bytes, string mode = "100644")
    {
        var sha256 = Hash256.Compute(Encoding.UTF8.GetBytes(path));
        _items[path] = (mode, StoreObject(_blobs, "blob", GitObject.CreateLfsPointer(sha256, bytes)));
        Add(path, sha256, bytes);
        return this;
    }

    public TestRepository AddSubmodule(string path)
    {
        _items[path] = ("160000", new string('a', 40));
        return this;
    }

    /// <summary>Sets the model's file at a path without changing the repository.</summary>
    public TestRepository SetModelFile(string path, Hash256 sha256, long bytes)
    {
        _files.RemoveAll(file => file.Path == path);
        Add(path, sha256, bytes);
        return this;
    }

    public Manifest BuildManifest()
    {
        var message = new V1.Manifest();
        message.Files.AddRange(_files.OrderBy(file => file.Path, Comparer<string>.Create(ModelPath.Compare)).Select(
            file => new V1.ManifestFile
            {
                Path = file.Path,
                Bytes = (ulong)file.Bytes,
                Sha256 = ByteString.CopyFrom(file.Sha256.ToArray()),
                PiecesRoot = file.Bytes == 0 ? ByteString.Empty : ByteString.CopyFrom(file.PiecesRoot.ToArray()),
            }));
        return WeightSwarm.Core.Content.Models.Manifest.Parse(message.ToByteArray()).Manifest!;
    }

    public byte[] BuildCommit() => Encoding.UTF8.GetBytes(
        $"tree {BuildTree("")}\n{Parents}author Ann <ann@example.org> 1700000000 +0100\n"
            + $"committer Hub <hub@example.org> 1700000060 +0000\n{Signature}\nUpload the model\n\nIn words.\n");

    public GitCommitProof BuildProof(bool followsLinks = false)
    {
        var commit = BuildCommit();
        return GitCommitProof.Gather(
            commit, BuildManifest().Files.Select(file => file.Path), id => FindObject(_trees, id),
            id => followsLinks ? FindObject(_blobs, id) : null);
    }

    public string Revision => GitObject.ComputeId("commit", BuildCommit());

    private static ReadOnlyMemory<byte>? FindObject(Dictionary<string, byte[]> objects, string id)
    {
        if (objects.TryGetValue(id, out var bytes)) return bytes;
        return null;
    }

    private static string StoreObject(Dictionary<string, byte[]> objects, string type, byte[] bytes)
    {
        var id = GitObject.ComputeId(type, bytes);
        objects[id] = bytes;
        return id;
    }

    private void Add(string path, Hash256 sha256, long bytes) =>
        _files.Add(new ManifestFile(path, bytes, sha256, sha256));

    // Entries are in git's order: a folder sorts as its name followed by a slash.
    private string BuildTree(string folder)
    {
        var entries = new SortedDictionary<string, (string Mode, string Id)>(StringComparer.Ordinal);
        foreach (var (path, item) in _items.Where(item => item.Key.StartsWith(folder, StringComparison.Ordinal)))
        {
            var name = path[folder.Length..].Split('/')[0];
            if (folder.Length + name.Length == path.Length) entries[name] = item;
            else if (!entries.ContainsKey(name + "/")) entries[name + "/"] = ("40000", BuildTree($"{folder}{name}/"));
        }
        using var tree = new MemoryStream();
        foreach (var (name, (mode, id)) in entries)
        {
            tree.Write(Encoding.UTF8.GetBytes(string.Create(
                CultureInfo.InvariantCulture, $"{mode} {name.TrimEnd('/')}\0")));
            tree.Write(Convert.FromHexString(id));
        }
        return StoreObject(_trees, "tree", tree.ToArray());
    }
}
