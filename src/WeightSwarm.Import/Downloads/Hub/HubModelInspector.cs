using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Checks a commit's completeness before its weights are downloaded, by fetching the small files that name other files.
/// Each check throws <see cref="CommandException"/> if the server does not deliver one.
/// </summary>
internal sealed class HubModelInspector(
    HubClient client, HubModelReference choice, HubModel model)
{
    private const int MaxFetchedFiles = 32, MaxFetchedBytes = 64 << 20, MaxProbedBranches = 3, MaxListedBranches = 20;

    // A user is waiting, and the related models are optional.
    private static readonly TimeSpan _relatedTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Finds the models that this one depends on, ignoring files that cannot be fetched in time.</summary>
    public async Task<RelatedModels> ReadRelatedAsync(Clock clock, CancellationToken cancellation)
    {
        var small = model.Files.Where(file => file.Bytes <= RelatedModelsReader.MaxBytes).ToLookup(file => file.Path);
        var reader = new RelatedModelsReader(model.Name, [.. model.Files.Select(file => file.Path)]);
        var origin = OriginUrl.Parse(choice.Hub.GetFilesUrl(model.Name, model.Commit), out _);
        using var deadline = new CancellationTokenSource(_relatedTimeout, clock.Time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        foreach (var path in origin is null ? [] : reader.ConfigPaths.Where(small.Contains))
            try
            {
                reader.Read(path, await client.ReadFileAsync(origin!, small[path].First(), linked.Token));
            }
            catch (CommandException)
            {
                // The download will report why the file is unavailable.
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                break;
            }
        return reader.Build(model.Card);
    }

    /// <summary>
    /// Lists the files without which the file in the URL does not load: an ONNX graph's external data, or a shard's
    /// index and the other shards in it.
    /// </summary>
    public async Task<IEnumerable<string>> ListRequiredAsync(CancellationToken cancellation)
    {
        var (path, kind) = (choice.Path, ModelFileClassifier.Classify(choice.Path, []));
        if (kind is ModelFileKind.Other or ModelFileKind.Config or ModelFileKind.Gguf
            || !model.Files.Any(file => file.Path == path)) return [];
        var files = await InspectAsync(
            other => kind == ModelFileKind.Onnx ? other == path
                : IsIndex(other) && ModelPath.GetFolder(other) == ModelPath.GetFolder(path),
            cancellation);
        return files.Where(file => file.Path == path || file.Shards.Any(shard => shard.File == path)).SelectMany(file =>
            file.Shards.Select(shard => shard.File).Concat(file.RequiredFiles.Select(f => f.Path)).Append(file.Path));
    }

    /// <summary>Scans the first few small files that are suspect, except those that the user has included.</summary>
    public async Task<List<SkippedPath>> FindSecretsAsync(
        HubAddPlan plan, Func<HubFile, bool> isSuspect, CancellationToken cancellation)
    {
        List<SkippedPath> secrets = [];
        if (OriginUrl.Parse(choice.Hub.GetFilesUrl(model.Name, model.Commit), out _) is not { } origin) return secrets;
        var small = plan.Model.Files.Where(file => file.Bytes is > 0 and <= SecretScanner.MaxSearchedBytes);
        foreach (var file in small.Where(file => isSuspect(file) && !plan.Includes(file.Path)).Take(MaxFetchedFiles))
        {
            var content = await client.ReadFileAsync(origin, file, cancellation);
            if (SecretScanner.Find(file.Path, content.Span) is { } found)
                secrets.Add(new(file.Path, FileSkipReason.Secret, found));
        }
        return secrets;
    }

    /// <summary>Predicts the missing files that <c>add</c> reports, except those that weight headers reveal.</summary>
    public async Task<IEnumerable<string>> DescribeMissingAsync(CancellationToken cancellation) =>
        ModelFileProblemFormatter.FormatMissing(ModelInspectionResult.Combine(await InspectAsync(
            path => IsIndex(path) || ChecksumListParser.IsList(path) || Path.GetFileName(path) == "model_index.json",
            cancellation)))
        .Where(note => !choice.IsDataset || note != ModelFileProblemFormatter.NoWeightsWarning);

    /// <summary>
    /// Throws if a model has no weights. A repository that supplies a tokenizer, code or a pipeline to other models
    /// is accepted, unless it has weights on another branch.
    /// </summary>
    public async Task CheckHasWeightsAsync(HubModelReader reader, CancellationToken cancellation)
    {
        if (choice.IsDataset || HasWeights(model)) return;
        var branches = (await reader.ReadRefsAsync(model.Name, cancellation))
            .Where(one => !one.Ref.IsTag && one.Commit != model.Commit).Select(one => one.Ref.Name)
            .Where(name => ModelName.ValidateRevision(name) is null).ToList();
        var message = $"{model.Name} has no weights in {(choice.Revision.Length > 0 ? choice.Revision : GitRef.Main)}";
        if (branches.Count > 0)
            message += $"; its other branches are {SentenceFormatter.JoinFirst(branches, MaxListedBranches)}";
        var hub = HubServerUrl.FormatOption($"{choice.Hub}");
        foreach (var branch in branches.Take(MaxProbedBranches))
        {
            if (!await HasWeightsAsync(branch, cancellation)) continue;
            throw new CommandException(
                ErrorCode.NoWeights,
                $"{message}: add one, as in `weightswarm add {ShellQuoting.Quote(model.Name + '@' + branch)}{hub}`");
        }
        if (model.Files.Any(file => IsUsedByOtherModels(file.Path))) return;
        var reference = ShellQuoting.Quote(new ModelReference(choice.Model, choice.Revision).Format());
        throw new CommandException(
            ErrorCode.NoWeights, $"{message}; to preserve it as it is, run `weightswarm add {reference} --force{hub}`");
    }

    private async Task<bool> HasWeightsAsync(string branch, CancellationToken cancellation)
    {
        try
        {
            var other = new HubModelReader(client, new(choice.Hub, model.Name, branch), hasToken: true);
            return HasWeights(await other.ReadCommitAsync(cancellation));
        }
        catch (CommandException)
        {
            // An unreadable branch must not keep out the code or tokenizer on this one.
            return false;
        }
    }

    private static bool HasWeights(HubModel commit) =>
        commit.Files.Any(file => ModelFileNames.MayBeWeights(file.Path));

    private static bool IsUsedByOtherModels(string path) => ModelFileNames.IsConfigOrScriptName(path)
        && !IsIndex(path) && !ModelFileFilter.IsHidden(path)
        && path is not ("config.json" or "generation_config.json" or "measurement.json");

    private static bool IsIndex(string path) => ModelFileClassifier.Classify(path, []) == ModelFileKind.ShardIndex;

    private async Task<List<FileInspectionResult>> InspectAsync(
        Func<string, bool> shouldFetch, CancellationToken cancellation)
    {
        var origin = OriginUrl.Parse(choice.Hub.GetFilesUrl(model.Name, model.Commit), out _);
        var (files, fetched) = (new List<FileInspectionResult>(), 0);
        foreach (var file in model.Files)
        {
            var (path, bytes) = (file.Path, file.Bytes);
            ReadOnlyMemory<byte>? content = null;
            if (origin is not null && bytes <= MaxFetchedBytes && shouldFetch(path) && fetched++ < MaxFetchedFiles)
                content = await client.ReadFileAsync(origin, file, cancellation);
            files.Add(ModelInspector.InspectRemote(path, bytes, content));
        }
        return files;
    }
}
