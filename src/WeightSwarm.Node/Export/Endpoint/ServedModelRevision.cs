using WeightSwarm.Core.Content.Provenance;

namespace WeightSwarm.Node.Export.Endpoint;

/// <summary>A model revision and its catalogued files, keyed by path in ordinal order. Immutable.</summary>
internal sealed class ServedModelRevision
{
    private readonly GitCommitListing? _listing;

    /// <param name="revision">The catalogue entries.</param>
    /// <param name="files">The files of the entries whose file lists were available.</param>
    /// <param name="listing">The names in the commit; null without a commit proof.</param>
    public ServedModelRevision(
        CataloguedRevision revision, IReadOnlyDictionary<string, ServedModelFile> files, GitCommitListing? listing)
    {
        (Revision, Files, _listing) = (revision, files, listing);
        // Even an entry for a whole commit omits junk and secrets, so only a proof shows that nothing is missing.
        IsPartial = IsGitCommit(revision) && listing?.IsCoveredBy(files.Keys) != true;
        MayLackQuantisations = !IsGitCommit(revision) && !IsFromOllamaRegistry(revision) && files.Keys.Any(IsGguf);
    }

    public CataloguedRevision Revision { get; }

    public IReadOnlyDictionary<string, ServedModelFile> Files { get; }

    /// <summary>Whether the revision is a git commit that may have more files than <see cref="Files"/>.</summary>
    public bool IsPartial { get; }

    /// <summary>
    /// Whether the revision has GGUF files but no commit, as when adopted from LM Studio, so that a hub may have other
    /// quantisations under its name.
    /// </summary>
    public bool MayLackQuantisations { get; }

    public static bool IsGguf(string path) => path.EndsWith(".gguf", StringComparison.OrdinalIgnoreCase);

    /// <summary>Whether a revision is named as models from Ollama's registry are, which no hub has.</summary>
    public static bool IsFromOllamaRegistry(CataloguedRevision revision) =>
        revision.Model.Split('/', '.')[0] == "ollama";

    /// <summary>Whether a revision's id is a git commit, which a hub may know, rather than our own.</summary>
    public static bool IsGitCommit(CataloguedRevision revision) =>
        GitCommitProofVerifier.GetCommitId(revision.Entries[0].Revision) is not null;

    /// <summary>Whether a path is not a catalogued file, but a hub may have it.</summary>
    public bool MayOmit(string path) => !Files.ContainsKey(path)
        && (IsPartial ? _listing?.GetState(path) != CommitPathState.Absent : MayLackQuantisations && IsGguf(path));

    /// <summary>Returns the file at a path, or throws <see cref="ModelEndpointException"/> if there is none.</summary>
    public ServedModelFile GetFile(string path) => Files.GetValueOrDefault(path) ?? throw CreateNotFoundError(path);

    /// <summary>Creates the error for a path that is neither a catalogued file nor a folder with one.</summary>
    public ModelEndpointException CreateNotFoundError(string path) => MayOmit(path)
        ? ModelEndpointException.FileNotPreserved(Revision, path, _listing?.GetState(path) == CommitPathState.Present)
        : ModelEndpointException.FileNotFound(path, Revision.Commit);
}
