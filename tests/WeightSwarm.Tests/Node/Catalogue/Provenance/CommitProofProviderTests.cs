using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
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

    [Fact]
    public async Task LfsPointer_IsReportedButNotRefused()
    {
        var pointer = GitObject.CreateLfsPointer(default, 5);
        var text = System.Text.Encoding.ASCII.GetString(pointer);
        _repository.AddFile("config.json", text).SetModelFile("config.json", Hash256.Compute(pointer), pointer.Length);
        var (result, entry) = (await VerifyAsync(_repository.BuildProof().ToBytes(), text), CreateContent(null).Commit);

        new CommitProofPolicy().Enforce(entry, result);
        Assert.NotEmpty(result.Problem);
    }

    [Fact]
    public async Task Weights_WithAFalseHashInTheManifest_AreNeverSentCompletely()
    {
        _repository.AddLfsFile("weights.bin", 30);
        var content = CreateContent(_store.Put(_repository.BuildProof().ToBytes()));
        var expected = (await _proofs.GetAsync(content, [], default))!.Chain.Files[2];
        var file = new ServedModelFile(content, 2, content.Commit, expected);
        using var source = new ZeroSource();
        using var sent = new MemoryStream();
        var streamer = new VerifiedFileStreamer(source, _proofs, null!, new Clock(TimeProvider.System));

        foreach (var range in new ByteRange[] { new(0, 29), new(20, 29) })
        {
            var context = new DefaultHttpContext { Response = { Body = sent } };
            var error = await Assert.ThrowsAsync<ModelEndpointException>(
                () => streamer.SendAsync(file, range, context));
            Assert.True(error.IsMismatch);
        }
        Assert.InRange(sent.Length, 0, 20);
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

    private sealed class ZeroSource : IModelFileSource, IVerifiedFileReader
    {
        public Task<IVerifiedFileReader> OpenAsync(ServedModelFile file, ByteRange range, HttpContext context) =>
            Task.FromResult<IVerifiedFileReader>(this);

        public Task<ReadOnlyMemory<byte>> ReadAsync(long offset, CancellationToken cancellation) =>
            Task.FromResult<ReadOnlyMemory<byte>>(new byte[10]);

        public Task<ReadDelay> WaitAsync(long offset, CancellationToken cancellation) =>
            throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
