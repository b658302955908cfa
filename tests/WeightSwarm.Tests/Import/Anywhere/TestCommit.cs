using System.Net;
using System.Text;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Tests.Core.Content.Provenance;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A commit in which each file contains its own path, and strangers' copies of it.</summary>
internal sealed class TestCommit
{
    public const string First = "a.safetensors", Second = "b.safetensors";

    private static readonly CatalogueEntry _entry = new SparseModel("any", [1], 1 << 30).Entry;

    private readonly TestRepository _repository = new TestRepository()
        .AddLfsFile(First, First.Length).AddLfsFile(Second, Second.Length)
        .AddFile("README.md", "README.md").AddFile("config.json", "config.json").AddFile("notes/a.md", "notes/a.md");

    public NameQuery Query => new("org/model", _repository.Revision);

    public static byte[] Read(string path) => Encoding.UTF8.GetBytes(path);

    public static byte[] CreatePointer(string path) =>
        GitObject.CreateLfsPointer(Hash256.Compute(Read(path)), path.Length);

    /// <summary>Creates a copy of some files, or of all if none is named.</summary>
    public FoundCopy CreateCopy(int host, string torrent, params string[] paths) => CreateListedCopy(
        host, torrent, _repository.BuildManifest().Files.Where(file => paths.Length == 0 || paths.Contains(file.Path)));

    public FoundCopy CreateListedCopy(int host, string torrent, IEnumerable<ManifestFile> files)
    {
        var (address, manifest) = (IPEndPoint.Parse($"45.{host}.1.1:6890"), Manifest.FromFiles(files));
        var entry = _entry with
        {
            ModelId = Hash256.Compute(Read(torrent)),
            ManifestHash = manifest.Hash,
            Files = manifest.Files.Length,
        };
        var coverage = CommitCoverage.Compute(Query, manifest, _repository.BuildProof().ToBytes())!;
        return new FoundCopy(address, address, entry.FirstCommit, coverage);
    }
}
