using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Add;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Adopt;

/// <summary>A request to share a model that another program stores.</summary>
/// <param name="Model">The model.</param>
/// <param name="Licence">Overrides the model's own licence, unless it is empty.</param>
/// <param name="Caller">The user who asks, and who must be able to read the files.</param>
/// <param name="IsNamed">Whether the user named the model. Any other is published only if it is public.</param>
/// <param name="Hub">How to reach Hugging Face; null if no server may be asked.</param>
public sealed record Adoption(
    DiscoveredModel Model, string Licence, UnixUser Caller, bool IsNamed, V1.HubEnvironment? Hub)
{
    /// <summary>Whether missing small files may be fetched from the model's origin.</summary>
    internal bool MayUseOrigin => Hub is not null;

    /// <summary>If the files are also added as a commit, the name under which both steps cache their hashes.</summary>
    internal string? HashCacheName { get; init; }

    internal AddModelRequest CreateRequest(AddOptions options) => new(Model.Path, options)
    {
        Caller = Caller,
        IsUnnamed = !IsNamed,
        Hub = Hub,
        PrivateReason = Model.PrivateReason,
    };
}

/// <summary>
/// Starts sharing a model from another program's model folder, under the matching catalogue entry or a new one. The
/// files are read once and never written, moved or copied.
/// </summary>
public sealed class DiscoveredModelSharer(
    ModelAdder adder, LocalModelCatalogueMatcher matcher, LocalSliceSeeder seeder, LinkFolderSharer links,
    ModelAliasRecorder aliases, Clock clock)
{
    /// <summary>Starts sharing a model, and saves that durably. If cancelled, nothing is shared.</summary>
    /// <exception cref="CommandException">The model cannot be shared; nothing was changed.</exception>
    public async Task<AddModelResult> AdoptAsync(
        Adoption adoption, AddModelProgress progress, CancellationToken cancellation)
    {
        var model = adoption.Model;
        var result = await ShareAsync(adoption, progress, cancellation);
        // The source names only one tag, so the others with the same content are recorded as references.
        if (OllamaModelName.Parse(result.Commit.Entry.Source) is not { } source || result.Commit.Model != model.Name
            || result.Commit.Bytes != model.Bytes || model.Tags.All(tag => tag == source.Tag)) return result;
        var tags = ModelAliases.Create(model.Tags.Select(tag => new GitRef(tag, IsTag: true, clock.Now.UnixMs)), []);
        var (commit, _) = await aliases.RecordAsync(result.Commit, tags, isRequested: false, cancellation);
        return result with { Commit = commit };
    }

    /// <summary>Shares the weights of a folder that <c>add</c> has attached as a commit, if it has.</summary>
    public async Task<AddModelResult> ShareAttachedAsync(
        AddModelRequest request, AddModelResult added, AddModelProgress progress, CancellationToken cancellation)
    {
        if (!added.Commit.IsAttached || request.Caller is not { } caller) return added;
        var store = new ToolCacheFolder("", request.Path);
        var model = await Task.Run(() => ModelFolderReader.Read(store, request.Path, cancellation), cancellation);
        var adoption = new Adoption(model with { Name = added.Commit.Model }, "", caller, IsNamed: true, request.Hub);
        return added with { Notes = [.. added.Notes, .. await ShareWeightsAsync(adoption, progress, cancellation)] };
    }

    /// <summary>Shares a commit's files as a copy of the entry that has its weights, if any. Returns notes.</summary>
    private async Task<IReadOnlyList<string>> ShareWeightsAsync(
        Adoption adoption, AddModelProgress progress, CancellationToken cancellation)
    {
        var model = adoption.Model;
        var found = await matcher.FindBestCoverageAsync(model.Without(file => !file.IsWeights), cancellation);
        if (found is null || !found.Entry.ListCommits().Any(commit => commit.Model == model.Name)
            || await matcher.IsHeldAsync(found.Entry, cancellation)) return [];
        adoption = adoption with { HashCacheName = ModelName.Parse(model.Name, out _)?.GetTorrentName(model.Revision) };
        try
        {
            var coverage = LocallyAvailableModelFiles.Compute(found.Content, model);
            return (await seeder.TryAdoptAsync(coverage, adoption, progress, cancellation))?.Notes ?? [];
        }
        catch (CommandException e)
        {
            return [$"these files do not count as a copy of {found.Entry.ShortName}: {e.Message}"];
        }
    }

    private async Task<AddModelResult> ShareAsync(
        Adoption adoption, AddModelProgress progress, CancellationToken cancellation)
    {
        var model = adoption.Model;
        var (coverage, lost) = await MatchAsync(model, cancellation);
        if ((coverage is { IsComplete: false } ? coverage.Entry : lost) is { } larger
            && await matcher.WaitForHoldersAsync(larger, cancellation))
            (coverage, lost) = await MatchAsync(model, cancellation);
        if (lost is not null)
            return await AddSurvivorsAsync(adoption, new(lost, Manifest: null), progress, cancellation);
        if (coverage is null)
        {
            // The weights come first, because a commit can be attached only to weights that some node has.
            var notes = GitCommitProofVerifier.GetCommitId(model.Revision) is null
                ? [] : await ShareWeightsAsync(adoption, progress, cancellation);
            var added = await AddAsync(adoption, FileProvenance.OwnFolder, progress, cancellation);
            return added.Commit.IsAttached ? added with { Notes = [.. added.Notes, .. notes] } : added;
        }
        var entry = coverage.Entry;
        if (await matcher.IsHeldAsync(entry, cancellation))
            return new AddModelResult(entry.FirstCommit, true, [], coverage.Files.Keys) { AlreadyHeld = true };
        if (!coverage.IsComplete)
            return await seeder.TryAdoptAsync(coverage, adoption, progress, cancellation)
                ?? await AddSurvivorsAsync(adoption, new(entry, coverage.Content.Manifest), progress, cancellation);
        if (MatchesCataloguedLayout(coverage, model))
            return await AddAsync(adoption, FileProvenance.OwnFolder, progress, cancellation);
        var options = new AddOptions { Name = entry.Model, Revision = entry.Revision };
        return await AddViaLinksAsync(MapPaths(coverage), adoption.CreateRequest(options), progress, cancellation);
    }

    /// <summary>Returns at most one: the entry that has the files, or one that is lost with its manifest.</summary>
    private async Task<(LocallyAvailableModelFiles? Coverage, CatalogueEntry? Lost)> MatchAsync(
        DiscoveredModel model, CancellationToken cancellation) =>
        await matcher.FindBestCoverageAsync(model, cancellation) is { } coverage ? (coverage, null)
            : (null, await matcher.FindLostWithoutManifestAsync(model, cancellation));

    /// <summary>Adds the files of a lost model as in a network that lacks it, since they cannot complete it.</summary>
    private async Task<AddModelResult> AddSurvivorsAsync(
        Adoption adoption, LostModel lost, AddModelProgress progress, CancellationToken cancellation)
    {
        var (model, entry) = (adoption.Model, lost.Entry);
        // The catalogue has confirmed no other name, and the user was not asked about one.
        if (model.Name.Length == 0 || model.IsNameGuessed) model = model with { Name = entry.Model };
        var hasLicence = adoption.Licence.Length > 0 || model.Licence.Length > 0;
        adoption = adoption with { Model = model, Licence = hasLicence ? adoption.Licence : entry.Licence };
        var result = await AddAsync(adoption, new() { SurvivorsOf = lost }, progress, cancellation);
        var note = $"{entry.ShortName} is lost, and these files cannot complete it, so they are preserved separately";
        return result with { Notes = [note, .. result.Notes] };
    }

    /// <summary>Adds the files under their own name and revision.</summary>
    private async Task<AddModelResult> AddAsync(
        Adoption adoption, FileProvenance provenance, AddModelProgress progress, CancellationToken cancellation)
    {
        var (model, licence) = (adoption.Model, adoption.Licence);
        // A commit's folder that differs from the catalogued one is damaged. A folder without a commit has its own
        // selection of files, and passing a licence makes that a separate revision.
        if (licence.Length == 0 && (!model.IsPlain || model.Revision.Length == 0)) licence = model.Licence;
        // Giving a name would discard a commit; without one, the name may come from settings that only the user sees.
        if (model.IsPlain)
            return await adder.AddAsync(
                CreateRequest(new() { Name = model.Revision.Length == 0 ? model.Name : "", Licence = licence }),
                progress, cancellation);
        if (model.Name.Length == 0)
            throw new CommandException(
                ErrorCode.NoName,
                $"cannot tell which model '{model.Path}' is: add it with 'weightswarm add PATH --name ORG/MODEL'");
        var revision = model.Revision;
        // Ollama's revision names the weights only, and a tag can get another template for the same weights.
        if (model.OllamaName.Length > 0 && await matcher.HasDifferentFilesAsync(model, cancellation))
            revision += $"-{ComputeRevisionSuffix(model)}";
        provenance = provenance with { RegistryName = model.OllamaName, OllamaLayers = model.OllamaLayers };
        return await AddViaLinksAsync(
            model.Files.ToImmutableSortedDictionary(file => file.Path, file => file.FullPath, StringComparer.Ordinal),
            CreateRequest(new() { Name = model.Name, Licence = licence, Revision = revision }), progress, cancellation);

        AddModelRequest CreateRequest(AddOptions options) =>
            adoption.CreateRequest(options) with { Provenance = provenance };
    }

    private static string ComputeRevisionSuffix(DiscoveredModel model) =>
        Hash256.Compute(Encoding.ASCII.GetBytes(string.Concat(model.Files.Select(file => file.Sha256))))
            .ToString()[..8];

    /// <summary>
    /// Whether the folder has exactly the catalogued files at their catalogued paths. If not, it is shared through a
    /// folder of symbolic links.
    /// </summary>
    private static bool MatchesCataloguedLayout(LocallyAvailableModelFiles coverage, DiscoveredModel model) =>
        model.IsPlain
        && coverage.Entry.Files == model.Files.Length && coverage.Files.All(file => file.Key == file.Value.Path);

    private static ImmutableSortedDictionary<string, string> MapPaths(LocallyAvailableModelFiles coverage) =>
        coverage.Content.Manifest.Files.ToImmutableSortedDictionary(
            file => file.Path, file => coverage.Files.GetValueOrDefault(file.Path)?.FullPath ?? "",
            StringComparer.Ordinal);

    private async Task<AddModelResult> AddViaLinksAsync(
        ImmutableSortedDictionary<string, string> files, AddModelRequest request,
        AddModelProgress progress, CancellationToken cancellation)
    {
        // These files have already been chosen, and their checksums are recorded beside the originals.
        var original = await Task.Run(() => PublisherFiles.Read(request.Path), cancellation);
        var publisher = new PublisherFiles(
            files.Keys.Select(path => new PublisherFile(path, Checksum: original.Find(path)?.Checksum)));
        var provenance = request.Provenance with { FollowsAllLinks = true, Publisher = publisher };
        return await links.RunAsync(
            files,
            folder => adder.AddAsync(request with { Path = folder, Provenance = provenance }, progress, cancellation));
    }
}
