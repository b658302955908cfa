using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Formats.Files;
using WeightSwarm.Import.Add.Formats;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.Catalogue.Provenance;

namespace WeightSwarm.Import.Add;

/// <summary>A running <c>add</c> whose folder has been scanned, and the network in which it started.</summary>
public sealed record PendingModelAdd(
    AddModelRequest Request, AddModelPlan Plan, ReplicationPolicy Policy, NetworkId? StartedIn)
{
    /// <summary>How much of their commit the files are, according to their download or else their folder.</summary>
    internal ModelFileSetCompleteness Completeness => Plan.Substitute is not null ? ModelFileSetCompleteness.Unknown
        : Provenance.Extent != ModelFileSetCompleteness.Unknown ? Provenance.Extent : Plan.Extent;

    internal AddOptions Options => Request.Options;

    internal FileProvenance Provenance => Request.Provenance;

    /// <summary>Whether a follow rule adds the model, so that nobody reviews it.</summary>
    internal bool IsUnattended => Options.Trigger != AddTrigger.Command;

    /// <summary>Gets the commit proof from the download's source, or else from the folder's git clone.</summary>
    internal CommitProofSource ProofSource => Provenance.FetchProof ?? ReadProofFromClone;

    /// <summary>Whether broken files are only noted.</summary>
    internal bool AcceptsBrokenFiles => Options.Force || Provenance.MatchesPublisher;

    internal FolderScanResult Scan => Plan.Scan;

    /// <summary>The name of an unnamed folder is guessed by size; hashing confirms or refutes the guess.</summary>
    internal ModelName Name => Plan.Name ?? ModelName.Parse(Plan.Match!.Model, out _) ?? throw Plan.CreateNoNameError();

    internal string TorrentName => Name.GetTorrentName(Plan.Revision);

    internal IReadOnlyList<string> DescribeIgnoredOptions(CatalogueEntry existing)
    {
        // Such an origin marks the commit as public, so it is not ignored.
        var origin = PublicOrigin.Parse(Request.Origin)?.Matches(existing.FirstCommit) == true ? "" : Request.Origin;
        return IgnoredOptionMessages.Format(
            existing.FirstCommit, Policy.Copies, Options.Copies, origin, Options.ParseLicence());
    }

    /// <summary>Lists the notes for the user about a folder that has been inspected and hashed.</summary>
    internal List<string> ListNotes(ModelInspectionResult inspection, HashedModel model)
    {
        List<string> notes = [.. ExcludedFileMessages.Format(Scan.SkippedPaths), .. Plan.Notes];
        notes.AddRange(ModelFileProblemFormatter.Format(inspection));
        // Downloads are always hashed as they arrive, so they need no note.
        if (model.ReusedBytes > 0 && Provenance.IsWrittenByOthers)
            notes.Add(
                $"{ByteSize.Format(model.ReusedBytes)} had already been hashed and did not need to be read again");
        return notes;
    }

    private Task<GitCommitProof> ReadProofFromClone(
        string commit, IReadOnlyList<string> paths, CancellationToken cancellation) =>
        GitCloneReader.FindObjectsFolder(Scan.Root) is { } objects
            ? Task.Run(() => CommitMessageCheck.Run(GitCommitFetcher.Read(objects, commit, paths)), cancellation)
            : throw new GitException("the folder is not a git clone, so there is no commit to verify against");
}

/// <summary>Reports the phase of an <c>add</c>, with the bytes hashed so far, or null when a phase starts.</summary>
public sealed class AddModelProgress(Action<AddPhase, FileHashProgress?> report) : IProgress<FileHashProgress>
{
    private AddPhase _phase;

    internal void Start(AddPhase phase) => report(_phase = phase, null);

    /// <inheritdoc/>
    public void Report(FileHashProgress value) => report(_phase, value);
}
