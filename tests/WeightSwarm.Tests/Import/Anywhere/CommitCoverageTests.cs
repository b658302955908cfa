using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Platform.Threading;
using WeightSwarm.Tests.Core.Content.Provenance;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>Only the proof says whether a stranger's files are a commit, and whether they are all of it.</summary>
public sealed class CommitCoverageTests
{
    private readonly TestRepository _cache = new TestRepository()
        .AddLfsFile("a-1.gguf", 500_000_000).AddLfsFile("a-2.gguf", 700_000_000)
        .AddFile("config.json", "{}").AddFile("index.json", "{}").AddFile("tokenizer.json", "[]", isInModel: false)
        .AddFile("onnx/model.onnx", "graph", isInModel: false);

    [Theory]
    [InlineData(false)]
    [InlineData(true, "*.gguf")]
    [InlineData(false, "*.json")]
    [InlineData(false, "*.gguf", "onnx/*")]
    [InlineData(false, "*.bin")]
    [InlineData(false, "**/*.gguf")]
    [InlineData(false, "*.gguf", "o*/model.onnx")]
    [InlineData(true, "*.gguf", "other/**")]
    public void Compute_PartialCopy_IsUsableOnlyIfItHasTheWholeSelection(bool isUsable, params string[] patterns)
    {
        var coverage = Compute(_cache.Revision, patterns)!;

        Assert.Equal(isUsable, coverage.HasWanted);
        Assert.Equal("onnx tokenizer.json", string.Join(' ', coverage.Missing));
    }

    [Fact]
    public void Compute_UsersPatternThatMatchesNothingInTheCommit_SelectsNothing()
    {
        var commit = new TestCommit();
        var query = commit.Query with { Globs = [FileGlob.ParseArgument("*.json")!, FileGlob.ParseArgument("/x")!] };

        var coverage = CommitCoverage.Combine(query, [commit.CreateCopy(1, "a", "config.json")]);

        Assert.Empty(coverage.Files);
        var error = MissingFiles.ExplainNoMatch(query, coverage);
        Assert.Contains("matches '/x';", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Combine_CopiesOfDifferentFolders_LacksOnlyWhatBothLack()
    {
        var commit = new TestCommit();

        var both = CommitCoverage.Combine(
            commit.Query, [commit.CreateCopy(1, "a", "config.json"), commit.CreateCopy(2, "b", "notes/a.md")]);

        Assert.Equal("config.json notes/a.md", string.Join(' ', both.Paths));
        Assert.Equal("README.md a.safetensors b.safetensors", string.Join(' ', both.MissingWanted));
    }

    [Fact]
    public void Compute_ProofOfAnotherCommit_IsRejected() => Assert.Null(Compute(new string('1', 40), []));

    [Fact]
    public void CheckFiles_PointerInsteadOfWeights_IsNotVerifiedAlthoughTheCommitStoresIt()
    {
        var repository = new TestRepository().AddLfsFile("model.bin", 500_000_000);
        var real = repository.BuildManifest().Files[0];
        var pointer = GitObject.CreateLfsPointer(real.Sha256, real.Bytes);
        var folder = Directory.CreateTempSubdirectory();
        using var cleanup = new DisposeAction(() => folder.Delete(recursive: true));
        File.WriteAllBytes(Path.Combine(folder.FullName, real.Path), pointer);

        var result = CommitProofProvider.CheckFiles(
            repository.BuildProof().ToBytes(), repository.Revision,
            [real with { Bytes = pointer.Length, Sha256 = Hash256.Compute(pointer) }], folder.FullName, default);

        Assert.Equal(0, result.Compared.Files);
        Assert.Equal("'model.bin' is a Git LFS pointer instead of the file", result.Problem);
    }

    private CommitCoverage? Compute(string commit, string[] patterns) => CommitCoverage.Compute(
        NameQuery.ParseCommit($"org/model@{commit}", [.. patterns.Select(pattern => new FileGlob(pattern))]),
        _cache.BuildManifest(), _cache.BuildProof().ToBytes());
}
