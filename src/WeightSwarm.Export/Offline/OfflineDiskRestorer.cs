using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Offline;

/// <summary>Thrown when the disks lack some of a model's data. The rest has been staged.</summary>
public sealed class MissingRangesException(string model, IReadOnlyList<MissingFileRange> ranges)
    : Exception($"{model} is incomplete on these disks")
{
    /// <summary>The byte ranges that no disk has intact.</summary>
    public IReadOnlyList<MissingFileRange> Ranges => ranges;
}

/// <summary>
/// Restores a model from donated disks, which it only reads. Verified pieces are collected in the same staging folder
/// that the daemon uses, so disks can be attached one after another.
/// </summary>
public sealed class OfflineDiskRestorer(
    RecoverableModel model, ModelContent content, Action<RestoreProgress> report, Action<string> warn)
{
    /// <summary>Reads the commit proof; null if the entry has none, or no disk has it intact.</summary>
    public byte[]? ReadProof() => model.ReadProof(content.Entry);

    /// <summary>The model's torrent and its entry.</summary>
    public ModelContent Content => content;

    /// <inheritdoc cref="AttachedReader"/>
    public Task<byte[]?> ReadAttachedAsync(AttachedContent attached)
    {
        using (UnixUserImpersonation.ReadAsRoot()) return Task.FromResult(model.ReadAttached(attached));
    }

    /// <summary>Finds a commit and its files on the disks by name or info-hash, and loads its metadata.</summary>
    /// <exception cref="CommandException">The model is missing or ambiguous, or its metadata is unusable.</exception>
    public static async Task<(OfflineDiskRestorer, ResolvedName)> OpenAsync(
        string name, ImmutableArray<FileGlob> globs, IReadOnlyList<RecoverableModel> models,
        IReadOnlyList<string> disks, Action<RestoreProgress> report, RestoreChoice choice)
    {
        var found = await ResolveAsync(name, globs, models, choice);
        var model = models.FirstOrDefault(one => one.Id == found.Commit?.ModelId) ?? FindUnnamed(name, models, disks);
        var (content, problem) = model.Load();
        if (content is not null) return (new(model, content, report, choice.Warn), found);
        throw new CommandException(
            ErrorCode.NoMetainfo,
            $"{name} is in {model.Folders[0]}, but cannot be verified: {problem}. If another disk has parts of " +
            "this model, add that disk to --from; or run `weightswarm donate SIZE PATH --take-over` " +
            "on a node whose network lists the model");
    }

    private static RecoverableModel FindUnnamed(
        string name, IReadOnlyList<RecoverableModel> models, IReadOnlyList<string> disks)
    {
        if (Hash256.TryParseHex(name, out var id)) models = [.. models.Where(m => m.Id == id)];
        var entries = models.SelectMany(m => m.Entries).ToList();
        var unnamed = models.Where(m => m.Entries.Count == 0).ToList();
        return unnamed.Find(m => name.Length >= ModelReferenceResolver.MinPrefixLength
            && m.Id.ToString().StartsWith(name, StringComparison.OrdinalIgnoreCase)) ?? throw new CommandException(
            ErrorCode.NoSuchModel,
            $"no model named '{name}' was found" +
            (unnamed.Count == 0 ? "" : $", but it may be among the {unnamed.Count} whose names are not on the disks") +
            $"; {NameSuggestions.FormatQuestion(ModelNameHints.Suggest(name, entries))}" +
            $"`weightswarm ls --from {string.Join(' ', disks.Select(ShellQuoting.Quote))}` lists what the disks hold");
    }

    /// <exception cref="CommandException">The target is inside one of the model's folders.</exception>
    public void CheckOutsideSources(string target)
    {
        var resolved = SymlinkPathResolver.Resolve(target);
        if (model.Folders.FirstOrDefault(folder => Paths.IsWithin(resolved, folder)) is { } source)
            throw new CommandException(
                ErrorCode.BadPath,
                $"{target} is inside {source}, which is a source for this restore; restore into another folder");
    }

    /// <summary>Copies each needed piece that the staging folder lacks, as a <see cref="RestoreFetcher"/>.</summary>
    /// <exception cref="MissingRangesException">Some pieces are on no disk.</exception>
    public async Task<long> AssembleAsync(
        RestoreFileSelection needed, RestoreStagingFolder staging, CancellationToken cancellation)
    {
        var disks = model.OpenDisks(content.Metainfo);
        var missing = await new LocalPieceCopier(disks, needed, staging, report).CopyAsync(cancellation);
        foreach (var warning in disks.Warnings) warn(warning);
        return missing.Count == 0 ? 0
            : throw new MissingRangesException(content.Entry.Model, MissingFileRange.FromPieces(content, missing));
    }

    private static async Task<ResolvedName> ResolveAsync(
        string text, ImmutableArray<FileGlob> globs, IReadOnlyList<RecoverableModel> models, RestoreChoice choice)
    {
        var scope = new NameScope(models.SelectMany(model => model.Entries).ListCommits());
        var name = await NameLookup.ResolveAsync(text, scope, globs, commit =>
        {
            var (content, problem) = Load(commit);
            return Task.FromResult((
                content?.CommitManifest,
                $"{commit.Model} is in {GetModel(commit).Folders[0]}, but {problem}. If another disk has parts of " +
                "this model, add that disk to --from"));
        });
        return name.Revision is not { Best: var best } ? name
            : await choice.ChooseAsync(name, HasAttachedAsync, $"its files are in {GetModel(best).Folders[0]}");

        Task<bool> HasAttachedAsync(ModelCommit commit) => Task.FromResult(
            Load(commit).Content is { } content && CommitAttachment.ListFiles(content.CommitManifest, content.Manifest)
                .All(file => GetModel(commit).ReadAttached(new(file.Sha256, file.Bytes)) is not null));

        (ModelContent? Content, string Problem) Load(ModelCommit commit)
        {
            var (content, problem) = GetModel(commit).Load();
            if (commit.Attachment is not { } attached) return (content, problem);
            var manifest = GetModel(commit).ReadAttached(new(attached.ManifestHash, Manifest.MaxBytes));
            return (content?.ForCommit(commit, manifest), problem);
        }

        RecoverableModel GetModel(ModelCommit entry) => models.First(model => model.Id == entry.ModelId);
    }
}
