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
public sealed class CommitProofProviderTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weightswarm-test-").FullName;
    private readonly TestRepository _repository =
        new TestRepository().AddFile("config.json", "{}").AddLfsFile("model.bin", 8_000_000_000);
    private readonly ContentAddressedStore _store;
    private readonly CommitProofProvider _proofs;

    public CommitProofProviderTests()
    {
        _store = new ContentAddressedStore(_folder);
        _proofs = new CommitProofProvider(
            new PeerMetadataFetcher(_store, null!, null!, null!, null!, null!),
            NullLogger<CommitProofProvider>.Instance);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task ValidProof_IsComparedWithLocalFiles()
    {
        var result = await VerifyAsync(_repository.BuildProof().ToBytes(), "{}");
        Assert.Equal(_repository.Revision, result.Proof!.Chain.Id);
        Assert.Equal((1, 2L), (result.Compared.Files, result.Compared.Bytes));
    }

    [Fact]
    public async Task CorruptLocalFile_IsNotCompared()
    {
        var result = await VerifyAsync(_repository.BuildProof().ToBytes(), "[]");
        Assert.NotNull(result.Proof);
        Assert.Equal(0, result.Compared.Files);
    }

    [Fact]
    public async Task Model_WithoutAProof_HasNoProblem()
    {
        var result = await _proofs.VerifyAsync(CreateContent(null), [], _ => null, isHashed: false, default);
        Assert.Equal((null, "", false), (result.Proof, result.Problem, result.IsRejected));
    }

    [Fact]
    public async Task MismatchedProof_IsRejectedForThatModelOnly()
    {
        var other = new TestRepository().AddFile("config.json", "{}").AddLfsFile("other.bin", 1);
        var result = await VerifyAsync(other.BuildProof().ToBytes(), "{}");
        Assert.True(result.IsRejected);
        Assert.Contains(other.Revision, result.Problem, StringComparison.Ordinal);

        // For a small file, the mismatch shows only in its content.
        _repository.SetModelFile("config.json", Hash256.Compute("[]"u8), 2);
        result = await VerifyAsync(_repository.BuildProof().ToBytes(), "[]");
        Assert.True(result.IsRejected);
        Assert.Contains("'config.json' differs from the file in the commit", result.Problem, StringComparison.Ordinal);

        // The same proof may be valid for another model.
        _repository.SetModelFile("config.json", Hash256.Compute("{}"u8), 2);
        Assert.NotNull((await VerifyAsync(_repository.BuildProof().ToBytes(), "{}", model: "another")).Proof);
    }

    private async Task<CommitProofResult> VerifyAsync(byte[] proof, string config, string model = "model")
    {
        var path = Path.Combine(_folder, "config.json");
        await File.WriteAllTextAsync(path, config);
        return await _proofs.VerifyAsync(
            CreateContent(_store.Put(proof), model), [], file => file.Path == "config.json"
                ? path : null, isHashed: false,
            default);
    }

    private ModelContent CreateContent(Hash256? proof, string model = "model")
    {
        var manifest = _repository.BuildManifest();
        var entry = new CatalogueEntry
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
