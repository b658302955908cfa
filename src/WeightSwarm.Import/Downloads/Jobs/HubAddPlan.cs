using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>
/// The plan for adding a model from Hugging Face: the files to download and the name to catalogue them under.
/// </summary>
/// <param name="Choice">The server and the requested model.</param>
/// <param name="Model">The commit, with only the wanted files.</param>
/// <param name="Revision">The commit, with a suffix identifying the selection if only some files are wanted.</param>
/// <param name="Licence">SPDX identifier; empty if neither the user nor the server gives one.</param>
/// <param name="Notes">Messages for the user.</param>
public sealed record HubAddPlan(
    HubModelReference Choice, HubModel Model, string Revision, string Licence,
    ImmutableArray<string> Notes)
{
    private const int MaxListed = 5, MaxListedTags = 40;

    /// <summary>The catalogue name. It can be invalid only because a dataset's suffix makes it too long.</summary>
    public ModelName Name { get; } = ModelName.Parse(DatasetName.ToCatalogueName(Model.Name), out _)
        ?? throw new CommandException(
            ErrorCode.BadName,
            $"the name of {Model.Name} exceeds the limit of {ModelName.MaxPartLength - DatasetName.Suffix.Length} " +
            "characters; download it, and add its folder with a shorter --name");

    /// <summary>Why the licence listed on Hugging Face was not used; empty if it was used or none is listed.</summary>
    internal string LicenceProblem { get; init; } = "";

    /// <summary>The matching catalogue entry; null if the model is new.</summary>
    public ModelCommit? Known { get; init; }

    /// <summary>Whether the network already stores all of this model, so no download is needed.</summary>
    internal bool IsPreserved { get; init; }

    /// <summary>The entry that has the commit's weights under another commit; usually null.</summary>
    public ModelContent? SharedWeights { get; init; }

    /// <summary>Whether the lookup has attached the commit, which is now <see cref="Known"/>.</summary>
    public bool IsNewCommit { get; init; }

    internal NewCommit Commit => new($"{Name}", Revision, Licence, CommitFile.From(Model.Files))
    {
        LicenceTag = Model.Licence?.Tag,
        RepositoryId = Model.Id ?? "",
        WasPublic = !Model.IsGated && PublicCommits.IsPublicHost(Choice.Hub.Root.IdnHost),
        Aliases = Model.Aliases ?? ModelAliases.None,
    };

    /// <summary>Catalogue entries that have only some of the files of the commit being added.</summary>
    internal ImmutableArray<CatalogueEntry> Partial { get; init; } = [];

    /// <summary>Whether the plan downloads every file of the commit.</summary>
    internal bool IsCompleteCommit => Revision == Model.Commit;

    /// <summary>The user's options.</summary>
    internal AddOptions Options { get; private init; } = new();

    /// <summary>The server, proxy and token of the lookup. The token is omitted if the server rejected it.</summary>
    internal HubConnection Access { get; init; } = new($"{Choice.Hub}", Token: "", ProxyEnvironmentVariables.None);

    /// <summary>A note that names the branches whose weights are left out; usually empty.</summary>
    internal string BranchNote { get; init; } = "";

    /// <summary>The download to start; null if the network already has the weights.</summary>
    internal DownloadPlan? Download
    {
        get
        {
            if (IsPreserved || SharedWeights is not null) return null;
            var warning = ExcludedFileMessages.Format(Skipped.RemoveAll(item => item.Kind != FileSkipReason.Unusable))
                .FirstOrDefault("");
            var job = new HubDownloadJob(Access.Hub, Access.StorableProxy) { Bytes = Model.Bytes, Problem = warning }
                .WithOptions(Options with { Name = $"{Name}", Revision = Revision, Licence = Licence });
            return new DownloadPlan(job, Access, Model.Files, folder => folder.Prepare(Model));
        }
    }

    /// <summary>The selected files that are not downloaded.</summary>
    public ImmutableArray<SkippedPath> Skipped { get; init; } = [];

    /// <summary>Whether the user has asked for a file even if it contains a secret.</summary>
    internal bool Includes(string path) => AddModelPlan.CreateFilter(Options.Include, []).IsIncluded(path);

    /// <summary>Leaves out files that contain secrets. As in a cache, the rest still counts as the revision.</summary>
    internal HubAddPlan WithoutSecrets(IReadOnlyCollection<SkippedPath> secrets) => this with
    {
        Model = Model with { Files = Without(Model.Files, secrets) },
        Skipped = Skipped.AddRange(secrets),
        Notes = Notes.AddRange(ExcludedFileMessages.Format(secrets)),
    };

    internal static ImmutableArray<HubFile> Without(ImmutableArray<HubFile> files, IEnumerable<SkippedPath> skipped)
    {
        var paths = skipped.Select(item => item.Path).ToHashSet();
        return files.RemoveAll(file => paths.Contains(file.Path));
    }

    /// <summary>
    /// Selects the files and determines the name and licence. <paramref name="required"/> lists the files without which
    /// the file in the URL does not load.
    /// </summary>
    /// <exception cref="CommandException">No usable files or too many are selected, or the licence is invalid.
    /// </exception>
    internal static HubAddPlan Create(
        HubAddRequest request, HubModelReference choice, HubModel model,
        IEnumerable<string>? required = null)
    {
        var selected = SelectFiles(request, choice, model.Files, required ?? []);
        var filter = AddModelPlan.CreateFilter([], request.Options.Exclude)
            .WithPublisherFiles(selected.Select(file => file.Path));
        var unusable = ModelFolderScanner.ListUnusable(
            selected.Select(file => file.Path).Where(path => !filter.IsExcluded(path)));
        var usable = Without(selected, unusable);
        var (kept, skipped) = ModelFolderScanner.Select(usable.Select(file => (file.Path, file.Bytes)), filter);
        var wanted = Without(usable, skipped);
        skipped = skipped.AddRange(unusable);
        ModelSizeLimits.Check(model.Name, kept, "add it in several parts, selecting each with --files");
        List<string> notes =
        [
            .. ExcludedFileMessages.Format(skipped),
            .. FileFilterPatternCheck.WarnOfUnused(request.Options.Exclude, skipped),
            .. ExcludedFileMessages.DescribeDuplicates(kept),
        ];
        if (wanted.CountBy(file => file.Path).FirstOrDefault(path => path.Value > 1).Key is { } repeated)
            throw new CommandException(ErrorCode.Unsuitable, $"{model.Name} lists two files named '{repeated}'");
        if (unusable.Find(file => ModelFileNames.IsWeightsName(file.Path)) is { } lost
            && !wanted.Any(file => WeightFiles.IsWeights(file.Path, file.Bytes)))
            throw new CommandException(
                ErrorCode.Unsuitable,
                $"the weights of {model.Name} are in '{PlainText.Sanitise(lost.Path)}', and {lost.Content}; download " +
                "the model, rename that file, and add the folder");
        if (wanted.Sum(file => file.Bytes) == 0)
            throw new CommandException(
                ErrorCode.Empty, string.Join("; ", notes.Prepend($"{model.Name} has no data to preserve")));
        var licence = model.Licence ?? ModelLicence.Decide(model.Licences, model.LicenceName, []);
        var given = request.Options.ParseLicence();
        notes.AddRange(LicenceDetector.WarnOfConflict(licence, given));
        if (licence.IsInherited) notes.Add($"its licence has not changed since it was catalogued as {licence.Id}");
        else if (given.Length == 0 && model.Licences.IsEmpty && licence.Id.Length > 0)
            notes.Add($"the model card names no licence; the licence file was recognised as {licence.Id}");
        if (!choice.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase))
            notes.Add($"{choice.Model} has been renamed to {model.Name}, and is added under that name");
        if (model.IsGated)
            notes.Add(
                "Hugging Face serves this model only to those who accept its terms; once it is in the network, " +
                "anyone can download it");
        if (request.Files.Count == 0 && selected.Length < model.Files.Length)
            notes.Add(
                $"the {(choice.Tag.Length > 0 ? "quantisation" : "URL")} selects {selected.Length} of " +
                $"{model.Files.Length} files; to get them all, run 'add' with just {model.Name}");
        // No model can hold more of the commit, so as with secrets, the rest counts as the commit.
        var revision = wanted.Length + unusable.Count == model.Files.Length ? model.Commit
            : CommitSubsetRevisionName.GetRevision(model.Commit, wanted.Select(file => file.Path));
        return new HubAddPlan(
            choice, model with { Files = wanted }, revision, given.Length > 0 ? given : licence.Id, [.. notes])
        { Options = request.Options, LicenceProblem = licence.Problem, Skipped = skipped };
    }

    private static ImmutableArray<HubFile> SelectFiles(
        HubAddRequest request, HubModelReference choice, ImmutableArray<HubFile> files,
        IEnumerable<string> required)
    {
        List<string> paths = [.. files.Select(file => file.Path)];
        var selected = new HashSet<string>(StringComparer.Ordinal);
        if (request.Files.Count > 0) selected.UnionWith(SelectByPatterns(request, files).Select(file => file.Path));
        if (choice.Tag.Length > 0) selected.UnionWith(SelectByTag(choice, paths));
        if (selected.Count == 0)
            selected.UnionWith(CompanionFileFinder.SelectPath(paths, choice.Path).Concat(required));
        return selected.Count > 0 || choice.Path.Length == 0 ? files.RemoveAll(file => !selected.Contains(file.Path))
            : throw new CommandException(
                ErrorCode.NoSuchFile,
                $"the URL points at '{choice.Path}', which is not in {choice.Model}; it has {FormatNames(files)}");
    }

    private static ImmutableArray<string> SelectByTag(HubModelReference choice, List<string> paths)
    {
        if (CompanionFileFinder.SelectQuantisation(paths, choice.Tag) is { IsEmpty: false } selected) return selected;
        var tags = GgufQuantisationSelector.ListTags(paths);
        throw new CommandException(
            ErrorCode.NoSuchFile,
            $"{choice.Model} has no quantisation '{choice.Tag}'; " + (tags.IsEmpty
                ? $"it has no GGUF files, so add {choice.Model}, or {choice.Model}@NAME for a branch or tag"
                : $"it has {string.Join(", ", tags.Take(MaxListedTags))}"));
    }

    private static ImmutableArray<HubFile> SelectByPatterns(
        HubAddRequest request, ImmutableArray<HubFile> files)
    {
        // A leading slash marks a literal path, since a name may contain wildcards or recur in a subfolder.
        var literal = files.Select(file => $"/{file.Path}").Intersect(request.Files).ToHashSet();
        var globs = request.Files.Except(literal).Select(ParseGlob).ToList();
        if (FileGlob.ListUnmatched(globs, files.Select(file => file.Path)) is [var unmatched, ..])
            throw new CommandException(
                ErrorCode.NoSuchFile,
                $"'{unmatched.Argument}' in --files matches no file of {request.Model}, which has " +
                FormatNames(files));
        return files.RemoveAll(
            file => !literal.Contains($"/{file.Path}") && !globs.Exists(glob => glob.Matches(file.Path)));
    }

    private static FileGlob ParseGlob(string pattern) => FileGlob.ParseArgument(pattern) ?? throw new CommandException(
        ErrorCode.BadPattern, $"a pattern must have 1 to {ModelPath.MaxPathBytes} characters");

    private static string FormatNames(IEnumerable<HubFile> files) => SentenceFormatter.JoinFirst(
        [.. files.OrderByDescending(file => file.Bytes).Select(file => file.Path)], MaxListed);
}
