using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Content.Provenance;

namespace WeightSwarm.Tests.Node.Catalogue.Provenance;

/// <summary>
/// A commit proof is accepted only if all of it is valid. Local disk corruption does not invalidate it.
/// </summary>
public sealed class CommitProofsTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-test-").FullName;
    private readonly TestRepository _repository =
        new TestRepository().Small("config.json", "{}").Large("model.bin", 8_000_000_000);
    private readonly ContentStore _store;
    private readonly CommitProofs _proofs;

    public CommitProofsTests()
    {
        _store = new ContentStore(_folder);
        _proofs = new CommitProofs(
            new ContentFetcher(_store, null!, null!, null!), NullLogger<CommitProofs>.Instance);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Proof_ThatIsRight_BindsWhatIsHere()
    {
        var finding = await LookAsync(_repository.Proof().ToBytes(), "{}");
        Assert.Equal(_repository.Revision, finding.Proof!.Chain.Id);
        Assert.Equal((1, 2L), (finding.Compared.Files, finding.Compared.Bytes));
    }

    [Fact]
    public async Task File_ThatTheDiskHasSpoilt_IsNotCompared()
    {
        var finding = await LookAsync(_repository.Proof().ToBytes(), "[]");
        Assert.NotNull(finding.Proof);
        Assert.Equal(0, finding.Compared.Files);
    }

    [Fact]
    public async Task Model_WithoutAProof_HasNoProblem()
    {
        var finding = await _proofs.VerifyAsync(Content(null), [], _ => null, isHashed: false, default);
        Assert.Equal((null, "", false), (finding.Proof, finding.Problem, finding.IsRejected));
    }

    [Fact]
    public async Task Proof_OfOtherFiles_IsRefused_AndTheModelIsNot()
    {
        var other = new TestRepository().Small("config.json", "{}").Large("other.bin", 1);
        var finding = await LookAsync(other.Proof().ToBytes(), "{}");
        Assert.True(finding.IsRejected);
        Assert.Contains(other.Revision, finding.Problem, StringComparison.Ordinal);

        // For a small file, the mismatch shows only in its content.
        _repository.InModel("config.json", Hash256.Compute("[]"u8), 2);
        finding = await LookAsync(_repository.Proof().ToBytes(), "[]");
        Assert.True(finding.IsRejected);
        Assert.Contains("'config.json' differs from the file in the commit", finding.Problem, StringComparison.Ordinal);

        // The same proof may be valid for another model.
        _repository.InModel("config.json", Hash256.Compute("{}"u8), 2);
        Assert.NotNull((await LookAsync(_repository.Proof().ToBytes(), "{}", model: "another")).Proof);
    }

    private async Task<CommitProofResult> LookAsync(byte[] proof, string config, string model = "model")
    {
        var path = Path.Combine(_folder, "config.json");
        await File.WriteAllTextAsync(path, config);
        return await _proofs.VerifyAsync(
            Content(_store.Put(proof), model), [], file => file.Path == "config.json" ? path : null, isHashed: false,
            default);
    }

    private ModelContent Content(Hash256? proof, string model = "model")
    {
        var manifest = _repository.Manifest();
        var entry = new Entry
        {
            ModelId = Hash256.Compute(System.Text.Encoding.UTF8.GetBytes(model)),
            Model = "org/" + model,
            Revision = _repository.Revision,
            InfoHashV1 = [.. new byte[20]],
            ManifestHash = manifest.Hash,
            MetainfoHash = default,
            MetainfoBytes = 0,
            PieceLength = 1 << 20,
            Pieces = 1,
            PiecesPerSlice = 1,
            Bytes = manifest.Bytes,
            Files = manifest.Files.Length,
            Licence = "MIT",
            SliceLeaves = [1],
            ProofHash = proof,
        };
        return new ModelContent(entry, manifest, null!);
    }
}
