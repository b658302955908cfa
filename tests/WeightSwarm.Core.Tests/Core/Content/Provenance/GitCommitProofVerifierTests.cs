using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Tests.Core.Content.Provenance;

/// <summary>
/// A proof is valid if every hash from the commit to the files matches; otherwise the mismatch is reported.
/// </summary>
public sealed class GitCommitProofVerifierTests
{
    private const long Gigabyte = 1_000_000_000;

    [Fact]
    public void ComputeId_MatchesGit()
    {
        // The output of `git hash-object -t tree /dev/null` and `echo hello | git hash-object --stdin`.
        Assert.Equal("4b825dc642cb6eb9a060e54bf8d69288fbee4904", GitObject.ComputeId("tree", []));
        Assert.Equal("ce013625030ba8dba906f756967f9e9ca394464a", GitObject.ComputeId("blob", "hello\n"u8));
        Assert.Equal("ce013625030ba8dba906f756967f9e9ca394464a", GitObject.ComputeBlobId(new MemoryStream([
            .. "hello\n"u8]), 6));
    }

    [Fact]
    public void Verify_NestedFilesWithAnyMode_Passes()
    {
        var parents = $"parent {new string('1', 40)}\nparent {new string('2', 40)}\n";
        var repository = new TestRepository { Parents = parents }
            .AddFile("config.json", "{}").AddFile("run.sh", "#!/bin/sh", mode: "100755")
            .AddFile("a.b/c.txt", "deep").AddFile("a/b.txt", "as deep")
            .AddFile("left/out.txt", "other", isInModel: false)
            .AddLfsFile("model.safetensors", 8 * Gigabyte).AddSubmodule("tools");

        var (chain, problem) =
            GitCommitProofVerifier.Verify(repository.BuildProof(), repository.Revision, repository.BuildManifest());

        Assert.Equal("", problem);
        Assert.Equal(repository.Revision, chain!.Id);
        Assert.Equal(["model.safetensors"], chain.Files.Where(file => file.IsPointer).Select(file => file.File.Path));
        Assert.Equal(5, chain.Files.Length);
        Assert.Equal(
            GitObject.ComputeId("blob", "deep"u8), chain.Files.Single(file => file.File.Path == "a.b/c.txt").Id);
        // The root folder and two others: folders that the model omits are not part of its proof.
        Assert.Equal(3, repository.BuildProof().Trees.Length);
        Assert.Equal(
            new GitCommit(
                chain.Commit.Tree, 2, new GitPerson("Ann <ann@example.org>", 1700000000),
                new GitPerson("Hub <hub@example.org>", 1700000060), IsSigned: false, "Upload the model"),
            chain.Commit);
    }

    [Fact]
    public void Verify_SignedCommitWithFileSelection_Passes()
    {
        var repository = new TestRepository
        {
            Signature = "gpgsig -----BEGIN PGP SIGNATURE-----\n \n abc\n -----END PGP SIGNATURE-----\n",
        }.AddFile("config.json", "{}");
        var (chain, _) = GitCommitProofVerifier.Verify(
            repository.BuildProof(), repository.Revision + "+0a1b2c3d", repository.BuildManifest());
        Assert.True(chain!.Commit.IsSigned);
        Assert.Equal("Upload the model", chain.Commit.Title);
    }

    [Fact]
    public void Links_AreFollowed_IfProofIncludesTheirTargets()
    {
        var repository = new TestRepository()
            .AddFile("data/real.txt", "text").AddFile("shown.txt", "data/real.txt", mode: "120000")
            .AddFile("to", "data", mode: "120000", isInModel: false);
        repository.SetModelFile("shown.txt", Hash256.Compute("text"u8), 4)
            .SetModelFile("to/real.txt", Hash256.Compute("text"u8), 4);
        var (chain, problem) = GitCommitProofVerifier.Verify(
            repository.BuildProof(followsLinks: true), repository.Revision, repository.BuildManifest());
        Assert.Equal("", problem);
        Assert.All(chain!.Files, file => Assert.Equal(GitObject.ComputeId("blob", "text"u8), file.Id));
    }

    [Fact]
    public void Links_FromHuggingFace_AreTreatedAsFiles()
    {
        var repository = new TestRepository().AddFile("shown.txt", "data/real.txt", mode: "120000");
        var (chain, problem) =
            GitCommitProofVerifier.Verify(repository.BuildProof(), repository.Revision, repository.BuildManifest());
        Assert.Equal("", problem);
        Assert.Equal(GitObject.ComputeId("blob", "data/real.txt"u8), chain!.Files.Single().Id);
    }

    [Theory]
    [InlineData("../../etc/passwd", "points outside the commit")]
    [InlineData("/etc/passwd", "points outside the commit")]
    [InlineData("link", "too many levels of symbolic links")]
    [InlineData("nothing", "is not in the commit")]
    public void Links_ThatDoNotResolve_AreRejected(string target, string problem)
    {
        var repository = new TestRepository().AddFile("link", target, mode: "120000");
        AssertRejected(repository, repository.BuildProof(followsLinks: true), repository.Revision, problem);
    }

    [Fact]
    public void InvalidProofs_AreRejectedWithReason()
    {
        var repository = new TestRepository().AddFile("a/config.json", "{}").AddLfsFile("model.bin", 8 * Gigabyte)
            .AddSubmodule("tools");
        var (proof, revision) = (repository.BuildProof(), repository.Revision);

        AssertRejected(repository, proof, new string('0', 40), revision);
        AssertRejected(repository, proof, "v1", "v1");
        AssertRejected(
            repository, proof with { Trees = proof.Trees[..1] }, revision, "'a/config.json' is in a folder whose");
        AssertRejected(repository, proof with { Trees = [] }, revision, "root tree");
        // Changing one byte of a tree changes its ID.
        var forged = proof.Trees[0].ToArray();
        forged[^1] ^= 1;
        AssertRejected(repository, proof with { Trees = proof.Trees.SetItem(0, forged) }, revision, "root tree");
        AssertRejected(
            repository.SetModelFile("model.bin", Hash256.Compute("another"u8), 8 * Gigabyte), proof, revision,
            "'model.bin' differs from the file in the commit");
        repository.SetModelFile("model.bin", Hash256.Compute("model.bin"u8), 8 * Gigabyte);
        AssertRejected(
            repository.SetModelFile("tools/x", Hash256.Compute("x"u8), 1), proof, revision,
            "'tools/x' is not in the commit, where one of its parents is not a folder");
    }

    [Fact]
    public void Verify_EmptyFileWhereTheCommitHasContent_IsRejected()
    {
        var repository = new TestRepository().AddFile("config.json", "{}");
        var (proof, revision) = (repository.BuildProof(), repository.Revision);
        AssertRejected(
            repository.SetModelFile("config.json", Hash256.Compute([]), 0), proof, revision,
            "'config.json' differs from the file in the commit");
    }

    [Fact]
    public void GetCommitId_RevisionThatIsNoHash_IsNull() => Assert.Null(GitCommitProofVerifier.GetCommitId("v1+0a1b"));

    [Fact]
    public void Proof_RoundTrips_AndCorruptionNeverThrows()
    {
        var repository = new TestRepository().AddFile("a/config.json", "{}").AddLfsFile("model.bin", 8 * Gigabyte);
        var bytes = repository.BuildProof().ToBytes();
        var manifest = repository.BuildManifest();
        Assert.NotNull(
            GitCommitProofVerifier.Verify(GitCommitProof.Parse(bytes)!, repository.Revision, manifest).Chain);
        const int Seed = 20;
        var random = new Random(Seed);
        for (var round = 0; round < 5000; round++)
        {
            var corrupted = bytes.ToArray();
            for (var i = random.Next(1, 4); i > 0; i--)
                corrupted[random.Next(corrupted.Length)] = (byte)random.Next(256);
            if (corrupted.AsSpan().SequenceEqual(bytes)) continue;
            if (GitCommitProof.Parse(corrupted) is not { } proof) continue;
            // Even when checked against its own commit ID, a corrupted proof must not verify with a wrong root tree.
            var revision = GitObject.ComputeId("commit", proof.Commit.Span);
            var chain = GitCommitProofVerifier.Verify(proof, revision, manifest).Chain;
            Assert.True(
                chain is null || chain.Commit.Tree == GitObject.ComputeId("tree", proof.Trees[0].Span),
                $"seed {Seed}, round {round}");
        }
    }

    private static void AssertRejected(TestRepository repository, GitCommitProof proof, string revision, string problem)
    {
        var (chain, found) = GitCommitProofVerifier.Verify(proof, revision, repository.BuildManifest());
        Assert.Null(chain);
        Assert.Contains(problem, found, StringComparison.Ordinal);
    }
}
