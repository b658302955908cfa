using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// The resolved inputs of one <c>add</c> command: the user's options, with defaults from the model folder's metadata.
/// </summary>
/// <param name="Name">ORG/MODEL. Null if neither the user nor the folder gives one; the files must then match a model
/// that is already catalogued.</param>
/// <param name="Revision">Empty if it is to be derived from the content.</param>
/// <param name="Licence">SPDX identifier; empty if neither the owner nor the model card gives one.</param>
/// <param name="Scan">A complete scan of the model's files.</param>
/// <param name="Notes">Messages for the owner.</param>
public sealed record AddModelPlan(
    ModelName? Name, string Revision, string Licence, FolderScanResult Scan, IReadOnlyList<string> Notes)
{
    /// <summary>The absolute path that is being added.</summary>
    public required string Path { get; init; }

    internal IEnumerable<string> Paths => Scan.Files.Select(file => file.Path);

    /// <summary>The user's patterns of files to include and exclude.</summary>
    public required ModelFileFilter Filter { get; init; }

    /// <summary>
    /// Whether the folder has all or only some of its Git commit's files. Set only if the revision was detected from
    /// the folder.
    /// </summary>
    internal ModelFileSetCompleteness Extent { get; init; }

    /// <summary>The model's other names (branches, tags, a former name), from Hugging Face or its cache.</summary>
    internal ModelAliases Aliases { get; init; } = ModelAliases.None;

    /// <summary>The substitute ID that the folder had instead of a commit; usually null.</summary>
    internal string? Substitute { get; init; }

    /// <summary>For a substitute ID, a commit that has its files together with others, judging by sizes.</summary>
    public ModelCommit? Source { get; init; }

    /// <summary>The name inferred from the path, possibly without an organisation; empty if there is none.</summary>
    internal string PartialName { get; init; } = "";

    /// <summary>Whether the organisation is only the name of the parent folder, so it needs confirmation.</summary>
    public bool IsNameGuessed { get; init; }

    /// <inheritdoc cref="AddModelRequest.IsUnnamed"/>
    public bool IsUnnamed { get; init; }

    /// <summary>Why the model card's licence was not used; empty if it was used or the card has none.</summary>
    internal string CardProblem => Declared.Problem;

    /// <summary>The licence according to the model's own files.</summary>
    internal ModelLicence Declared { get; init; } = new("");

    /// <summary>The catalogue entries that the files may match.</summary>
    internal CandidateCatalogueEntries Candidates { get; init; } = new([], []);

    /// <summary>The entry under which this node already serves the unchanged folder, and its files; or null.</summary>
    public (CatalogueEntry Entry, FolderScanResult Scan)? Served { get; init; }

    /// <summary>The served entry, or else one with the same file count and size; null if the model is new.</summary>
    public CatalogueEntry? Match => Served?.Entry ?? Candidates.SameSize.FirstOrDefault();

    /// <summary>Builds the plan by scanning the path; reads no weights.</summary>
    internal static AddModelPlan Create(AddModelRequest request, CancellationToken cancellation)
    {
        var given = request.Options.ParseLicence();
        var sources = ModelLocation.FindAll(request.Path, request.Options.Revision);
        if (sources.Length > 1) throw CreateSeveralModelsError(request.Path, sources);
        var source = sources[0];
        var provenance = request.Provenance;
        var publisher = provenance.Publisher ?? PublisherFiles.Read(source.Path);
        var filter = publisher.ApplyTo(CreateFilter(request.Options.Include, request.Options.Exclude)) with
        {
            FollowsAllLinks = provenance.FollowsAllLinks,
            // A download's pointer is what was published, and --force preserves a folder as it is.
            SkipsUnneededPointers = provenance.IsWrittenByOthers && !request.Options.Force,
        };
        var scan = ModelFolderScanner.Run(source.Path, filter, cancellation);
        ModelSizeLimits.Check(scan);
        var files = scan.Files.Select(file => file with { IsPartial = provenance.PartialFiles.ContainsKey(file.Path) });
        scan = scan with { Files = [.. files] };
        var name = request.Options.ParseName()
            ?? (source.IsNameGuessed && request.IsNameUnconfirmed ? null : ModelName.Parse(source.Name, out _));
        List<string> notes =
            [.. FileFilterPatternCheck.Run(request, scan), .. WarnOfMalformedConfigs(scan)];
        if (!provenance.WasReviewed) notes.AddRange(ExcludedFileMessages.ListUnexpected(scan));
        if (provenance.IsWrittenByOthers) notes.AddRange(IncompleteModelFileCheck.Run(scan, request.Options.Force));
        var found = LicenceDetector.Detect(scan, cancellation);
        if (!provenance.WasReviewed) notes.AddRange(LicenceDetector.WarnOfConflict(found, given));
        var licence = given.Length > 0 ? given : found.Id;
        if (licence.Length == 0 && provenance.FallbackLicence.Length > 0)
        {
            licence = provenance.FallbackLicence;
            notes.Add($"the files name no licence; {licence} is what the node that sent them says");
        }
        var (revision, extent) = ChooseRevision(request, source, scan, publisher);
        // Edited files are not the commit, and edited weights are not the publisher's model.
        var (isCommit, isSameName) = (GitCommitProofVerifier.GetCommitId(revision) != null, $"{name}" == source.Name);
        scan = RecordedChecksums.AddTo(
            scan, publisher, filter, path => isCommit || (isSameName && ModelFileNames.IsWeightsName(path)));
        return new AddModelPlan(name, revision, licence, scan, notes)
        {
            Extent = extent,
            Aliases = provenance.Aliases ?? (extent == ModelFileSetCompleteness.Unknown
                ? ModelAliases.None : HubCache.ReadRefs(source.Path, source.Commit)),
            Path = source.Path,
            Filter = filter,
            Declared = found,
            PartialName = source.Name,
            IsUnnamed = request.IsUnnamed || (source.IsInWholeCache && request.Options.Name.Length == 0),
            IsNameGuessed = request.Options.Name.Length == 0 && source.IsNameGuessed,
        };
    }

    /// <summary>
    /// Reads the headers of the files. A copy of a catalogued model may have the defects that it was preserved with.
    /// </summary>
    /// <exception cref="CommandException">A new model is broken, and is not forced.</exception>
    internal ModelInspectionResult Inspect(bool force, CancellationToken cancellation) =>
        WeightFileValidator.Run(Scan, force || Match is not null, cancellation);

    /// <exception cref="CommandException">A new model has not been downloaded in full, and is not forced.</exception>
    internal void CheckFinished(bool force)
    {
        if (force || Match is not null) return;
        HubCache.CheckComplete(Path);
        if (!Paths.Any(ModelFileNames.MayBeWeights)) HubCache.CheckNoSnapshotHasWeights(Path);
    }

    internal RelatedModels ReadRelated()
    {
        var files = Scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        var reader = new RelatedModelsReader(Name?.ToString() ?? Match?.Model ?? "", files.Keys);
        foreach (var path in reader.ConfigPaths)
            reader.Read(path, BoundedFileReader.ReadStart(files[path].FullPath, RelatedModelsReader.MaxBytes + 1));
        // If the header is unreadable, hashing, which comes next, reports the error.
        if (reader.GgufPath is { } gguf && ModelInspector.ReadGgufHeader(files[gguf], default) is { } header)
            reader.Read(header);
        return reader.Build(ModelCardReader.Read(Scan.Root));
    }

    /// <summary>Returns a warning for each configuration file that cannot be parsed.</summary>
    private static IEnumerable<string> WarnOfMalformedConfigs(FolderScanResult scan)
    {
        var files = scan.Files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        var reader = new RelatedModelsReader("", files.Keys);
        foreach (var path in reader.ConfigPaths)
            if (!reader.Read(path, BoundedFileReader.ReadStart(files[path].FullPath, RelatedModelsReader.MaxBytes + 1)))
                yield return $"warning: '{path}' cannot be parsed as JSON, so the model may not load, and any " +
                    "other models that it needs cannot be read from that file";
    }

    internal FolderScanResult Rescan(CancellationToken cancellation) =>
        ModelFolderScanner.Run(Path, Filter, cancellation);

    internal CommandException CreateNoNameError() => new(
        ErrorCode.NoName,
        IsNameGuessed ? GuessedNameMessages.Reject(PartialName, Revision, Path)
        : PartialName.Length == 0
            ? $"cannot tell which model '{Path}' is: give its name with --name ORG/MODEL"
            : $"'{Path}' gives only the name '{PartialName}', without an organisation: give the full name with " +
                $"--name ORG/{PartialName}");

    /// <summary>Splits a request into one request per model at its path.</summary>
    /// <exception cref="CommandException">The revision is ambiguous.</exception>
    internal static IReadOnlyList<AddModelRequest> SplitByModel(AddModelRequest request)
    {
        var sources = ModelLocation.FindAll(request.Path, request.Options.Revision);
        if (sources.Length == 1) return [request];
        return request.Options.Name.Length == 0
            ? [.. sources.Select(source => request with { Path = source.Path, IsUnnamed = true })]
            : throw CreateSeveralModelsError(request.Path, sources);
    }

    /// <summary>
    /// Chooses the model's revision, preferring one given by the user. A revision detected from the folder is used only
    /// if the model's name was also detected and the files are unchanged.
    /// </summary>
    private static (string Revision, ModelFileSetCompleteness Extent) ChooseRevision(
        AddModelRequest request, ModelLocation source, FolderScanResult scan, PublisherFiles publisher)
    {
        var detected = DetectRevision(source, scan, publisher, request.Options.Force);
        if (request.Options.Revision.Length > 0 && !source.IsChosen)
            return detected.Revision == request.Options.Revision && request.Provenance.IsWrittenByOthers
                ? detected : (request.Options.Revision, ModelFileSetCompleteness.Unknown);
        return request.Options.Name.Length == 0 ? detected
            : (request.Options.Revision.Length > 0 ? source.Commit : "", ModelFileSetCompleteness.Unknown);
    }

    private static (string Revision, ModelFileSetCompleteness Extent) DetectRevision(
        ModelLocation source, FolderScanResult scan, PublisherFiles publisher, bool force)
    {
        var commit = source.Commit.Length > 0 ? source.Commit : publisher.FindCommit(scan);
        // A forced add accepts weights that fail their checksums.
        if (!force) commit ??= CopiedCloneDetector.FindCommit(scan, publisher);
        if (commit is null) return ("", ModelFileSetCompleteness.Unknown);
        if (HubCommitFileList.Load(source.Path, commit)?.GetRevision(scan) is { } revision)
            return (revision,
                revision == commit ? ModelFileSetCompleteness.Commit : ModelFileSetCompleteness.Selection);
        return (commit, publisher.CommitPaths is not { } paths ? ModelFileSetCompleteness.Unconfirmed
            : scan.HasAll(paths) ? ModelFileSetCompleteness.Commit : ModelFileSetCompleteness.Selection);
    }

    /// <summary>Creates the filter for the user's patterns.</summary>
    /// <exception cref="CommandException">A pattern is invalid.</exception>
    public static ModelFileFilter CreateFilter(
        IReadOnlyCollection<string> include, IReadOnlyCollection<string> exclude)
    {
        try
        {
            return new ModelFileFilter(include, exclude);
        }
        catch (ArgumentException e)
        {
            throw new CommandException(ErrorCode.BadPattern, e.Message);
        }
    }

    private static CommandException CreateSeveralModelsError(string path, IReadOnlyCollection<ModelLocation> sources) =>
        new(ErrorCode.SeveralModels,
            $"'{path}' contains {sources.Count} models: " +
            $"{string.Join(", ", sources.Take(20).Select(source => source.Name))}; specify one model's folder, or " +
            "omit --name to add them all");
}
