using System.Security.Cryptography;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Dependencies;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Follow;

/// <summary>Reads a listed commit from its hub, by the same rules as <c>add</c>.</summary>
internal sealed class HubCommitReader(
    HubClient client, HubModelReference target, ListedRepository listed, ModelContentProvider contents)
    : ICommitReader
{
    private readonly HubModelReader _reader = new(client, target, hasToken: true);
    private Task<ImmutableArray<HubFile>>? _files;

    public Task<ImmutableArray<HubFile>> ListFilesAsync(CancellationToken cancellation) =>
        _files ??= _reader.ReadFilesAsync(listed.Name, listed.Commit, cancellation);

    /// <summary>Lists the dependencies that the commit's small files name, as NAME[@REVISION].</summary>
    public async Task<ImmutableList<string>> ListRequiredAsync(Clock clock, CancellationToken cancellation)
    {
        var model = Describe(await ListFilesAsync(cancellation));
        // An adapter without a configuration names its base model only in its card.
        if (!model.Files.Any(file => file.Path == "config.json"))
            model = model with { Card = await TryReadCardAsync(model.Files, cancellation) };
        var related = await new HubModelInspector(client, target, model).ReadRelatedAsync(clock, cancellation);
        return [.. DependencyWalk.ListReferences(related)];
    }

    /// <summary>Describes the commit together with its repository's branches.</summary>
    public async Task<HubModel> ReadBranchesAsync(CancellationToken cancellation) =>
        Describe(await ListFilesAsync(cancellation)) with
        {
            Branches = (await _reader.ReadRefsAsync(listed.Name, cancellation)).RemoveAll(one => one.Ref.IsTag),
        };

    public async Task<string?> FindMissingAsync(ImmutableArray<HubFile> files, CancellationToken cancellation)
    {
        var model = HubAddPlan.Create(new(listed.Name, new AddOptions()), target, Describe(files)).Model;
        return (await new HubModelInspector(client, target, model).DescribeMissingAsync(cancellation))
            .FirstOrDefault();
    }

    public Task<ModelLicence> ReadLicenceAsync(ImmutableArray<HubFile> files, CancellationToken cancellation) =>
        _reader.ReadLicenceAsync(Describe(files), cancellation);

    public async Task<string> HashAsync(HubFile file, CancellationToken cancellation)
    {
        var origin = OriginUrl.Parse(target.Hub.GetFilesUrl(listed.Name, listed.Commit), out var fault)
            ?? throw new CommandException(ErrorCode.BadHub, $"the URL of its files {fault}");
        var bytes = await client.ReadFileAsync(origin, file, cancellation);
        return Convert.ToHexStringLower(SHA256.HashData(bytes.Span));
    }

    public async Task<IReadOnlyList<ManifestFile>> ListCataloguedAsync(
        ModelCommit commit, CancellationToken cancellation) =>
        (await contents.GetAsync(commit, cancellation)).Content?.CommitManifest.Files ?? [];

    private async Task<ModelCard?> TryReadCardAsync(
        ImmutableArray<HubFile> files, CancellationToken cancellation)
    {
        var card = files.FirstOrDefault(file => ModelCardReader.IsCard(file.Path));
        var origin = OriginUrl.Parse(target.Hub.GetFilesUrl(listed.Name, listed.Commit), out _);
        if (origin is null || card is not { Bytes: > 0 and <= ModelCard.MaxBytes }) return null;
        try
        {
            return ModelCard.Read((await client.ReadFileAsync(origin, card, cancellation)).ToArray());
        }
        catch (CommandException)
        {
            // The download reads the card again, and records what it names.
            return null;
        }
    }

    private HubModel Describe(ImmutableArray<HubFile> files) =>
        new(listed.Name, listed.Commit, listed.Licence.Length > 0 ? [listed.Licence] : [], "", listed.IsGated, files);
}
