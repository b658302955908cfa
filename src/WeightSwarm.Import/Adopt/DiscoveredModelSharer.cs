using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Add;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Adopt;

/// <summary>
/// Starts sharing a model from another program's model folder, under the matching catalogue entry or a new one. The
/// files are read once and never written, moved or copied.
/// </summary>
public sealed class DiscoveredModelSharer(
    ModelAdder adder, LocalModelCatalogueMatcher matcher, LocalSliceSeeder seeder, LinkFolderSharer links,
    ModelAliasRecorder aliases, Clock clock)
{
    /// <summary>
    /// Starts sharing a model, and saves that durably before returning. The caller must be able to read the files. A
    /// non-empty licence overrides the model's own. If cancelled, nothing is shared.
    /// </summary>
    /// <exception cref="CommandException">The model cannot be shared; nothing was changed.</exception>
    public async Task<AddModelResult> AdoptAsync(
        DiscoveredModel model, string licence, UnixUser caller, AddModelProgress progress,
        CancellationToken cancellation)
    {
        var result = await ShareAsync(model, licence, caller, progress, cancellation);
        // The source names only one tag, so the others with the same content are recorded as references.
        if (OllamaModelName.Parse(result.Commit.Entry.Source) is not { } source || result.Commit.Model != model.Name
            || result.Commit.Bytes != model.Bytes || model.Tags.All(tag => tag == source.Tag)) return result;
        var tags = ModelAliases.Create(model.Tags.Select(tag => new GitRef(tag, IsTag: true, clock.Now.UnixMs)), []);
        var (commit, _) = await aliases.RecordAsync(result.Commit, tags, isRequested: false, cancellation);
        return result with { Commit = commit };
    }

    private async Task<AddModelResult> ShareAsync(
        DiscoveredModel model, string licence, UnixUser caller, AddModelProgress progress,
        CancellationToken cancellation)
    {
        var coverage = await matcher.FindBestCoverageAsync(model, cancellation);
        if (coverage is not null && await matcher.IsHeldAsync(coverage.Entry, cancellation))
            return new AddModelResult(coverage.Entry.FirstCommit, true, [], coverage.Files.Keys) { AlreadyHeld = true };
        if (coverage is { IsComplete: false })
            return await seeder.AdoptAsync(
                coverage, model.IsPlain ? model.Path : "DIR", caller, progress, cancellation);
        if (coverage is { Entry: var entry } && !MatchesCataloguedLayout(coverage, model))
            return await AddViaLinksAsync(
                MapPaths(coverage), CreateRequest(new() { Name = entry.Model, Revision = entry.Revision }), progress,
                cancellation);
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
        if (coverage is null && model.OllamaName.Length > 0
            && await matcher.HasDifferentFilesAsync(model, cancellation))
            revision += $"-{ComputeRevisionSuffix(model)}";
        var request = CreateRequest(new() { Name = model.Name, Licence = licence, Revision = revision }) with
        {
            Provenance = new() { RegistryName = model.OllamaName, OllamaLayers = model.OllamaLayers },
        };
        return await AddViaLinksAsync(
            model.Files.ToImmutableSortedDictionary(file => file.Path, file => file.FullPath, StringComparer.Ordinal),
            request, progress, cancellation);

        AddModelRequest CreateRequest(AddOptions options) => new(model.Path, options) { Caller = caller };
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
