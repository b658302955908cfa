using System.Net;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Tests.Core.Content.Provenance;
using WeightSwarm.Tests.Support;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A commit of the files "a.bin", "b.bin" and "README.md", and partial copies of it.</summary>
internal sealed class RemoteCommit
{
    public TestRepository Repository { get; } =
        new TestRepository().AddFile("a.bin", "aaaa").AddFile("b.bin", "bbbb").AddFile("README.md", "card");

    public NameQuery Query => new("org/m", Repository.Revision);

    public byte[] Proof => Repository.BuildProof().ToBytes();

    public FoundCopy CreateCopy(int host, params string[] paths)
    {
        var address = IPEndPoint.Parse($"45.{host}.1.1:6890");
        var manifest = Manifest.FromFiles(Repository.BuildManifest().Files.IntersectBy(paths, file => file.Path));
        var entry = new SparseModel($"copy{host}", [1], 1 << 30).Entry with
        {
            Model = "org/m",
            Revision = Repository.Revision,
            Files = paths.Length,
        };
        return new(address, address, entry.FirstCommit, CommitCoverage.Compute(Query, manifest, Proof)!);
    }
}
