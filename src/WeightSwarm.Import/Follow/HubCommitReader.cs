using System.Security.Cryptography;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Reads a listed commit from its hub, by the same rules as <c>add</c>.</summary>
internal sealed class HubCommitReader(
    HuggingFaceClient client, HuggingFaceModelReference target, ListedRepository listed, ModelContentProvider contents)
    : ICommitReader
{
    private readonly HuggingFaceModelReader _reader = new(client, target, hasToken: true);

    public Task<ImmutableArray<HuggingFaceFile>> ListFilesAsync(CancellationToken cancellation) =>
        _reader.ReadFilesAsync(listed.Name, listed.Commit, cancellation);

    public async Task<string?> FindMissingAsync(ImmutableArray<HuggingFaceFile> files, CancellationToken cancellation)
    {
        var model = HuggingFaceAddPlan.Create(new(listed.Name, new AddOptions()), target, Describe(files)).Model;
        return (await new HuggingFaceModelInspector(client, target, model).DescribeMissingAsync(cancellation))
            .FirstOrDefault();
    }

    public Task<ModelLicence> ReadLicenceAsync(ImmutableArray<HuggingFaceFile> files, CancellationToken cancellation) =>
        _reader.ReadLicenceAsync(Describe(files), cancellation);

    public async Task<string> HashAsync(HuggingFaceFile file, CancellationToken cancellation)
    {
        var origin = OriginUrl.Parse(target.Hub.GetFilesUrl(listed.Name, listed.Commit), out var fault)
            ?? throw CommandException.Usage(ErrorCode.BadHub, $"the URL of its files {fault}");
        var bytes = await client.ReadFileAsync(origin, file, cancellation);
        return Convert.ToHexStringLower(SHA256.HashData(bytes.Span));
    }

    public async Task<IReadOnlyList<ManifestFile>> ListCataloguedAsync(
        ModelCommit commit, CancellationToken cancellation) =>
        (await contents.GetAsync(commit, cancellation)).Content?.CommitManifest.Files ?? [];

    private HuggingFaceModel Describe(ImmutableArray<HuggingFaceFile> files) =>
        new(listed.Name, listed.Commit, listed.Licence.Length > 0 ? [listed.Licence] : [], "", listed.IsGated, files);
}
