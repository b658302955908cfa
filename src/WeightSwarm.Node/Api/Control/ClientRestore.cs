using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Export.Restore;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Platform.Disks;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Torrent;
using WeightSwarm.V1;
using ManifestFile = WeightSwarm.Core.Content.Models.ManifestFile;
using RestoreProgress = WeightSwarm.Node.Export.Restore.RestoreProgress;

namespace WeightSwarm.Node.Api.Control;

/// <summary>A model's files to restore, with their commit proof (null if unavailable) and a way to get them.</summary>
internal sealed record RestoreSource(RestoreFileSelection Selection, byte[]? Proof, RestoreFetcher Fetch)
{
    /// <summary>The result to report if the entry refers to a proof that is unavailable.</summary>
    public CommitProofResult? MissingProof { get; init; }

    /// <summary>Whether files that contradict the proof are refused, instead of restored with a warning.</summary>
    public bool EnforcesProof { get; init; }

    /// <summary>The model as the source describes it; null to describe it from its entry.</summary>
    public ModelInfo? Model { get; init; }
}

/// <summary>A restore or verification in the CLI's process, whether from a daemon, disks or seeders.</summary>
/// <param name="Request">The model, the files and the absolute path of the folder.</param>
/// <param name="User">The user whose permissions apply to the folder; null for this process's own.</param>
/// <param name="Report">Receives the progress.</param>
/// <param name="Cancellation">Stops the restore, which can then be resumed.</param>
public sealed record ClientRestore(
    RestoreRequest Request, UnixUser? User, Action<RestoreProgress> Report, CancellationToken Cancellation)
{
    /// <summary>Whether the folder is a shelf copy, which gets the whole model and its recovery metadata.</summary>
    public bool IsArchive { get; init; }

    internal ImmutableArray<FileGlob> Globs => [.. Request.Files.Select(RestoreHandler.ParseGlob)];

    /// <exception cref="CommandException">A file is in the way, data is missing or corrupt, or there is no
    /// space.</exception>
    internal async Task<RestoreResult> RunAsync(RestoreSource source)
    {
        var content = source.Selection.Content;
        using var rights = UnixUserImpersonation.Become(User);
        try
        {
            var result = Request.Verify ? await VerifyAsync(source) : await RestoreAsync(source);
            result.Model = source.Model ?? ModelReplyMapper.Map(null, [content.Entry])[0];
            return result;
        }
        catch (TorrentEngineException e)
        {
            throw new IOException($"{content.Entry.Model} cannot be downloaded: {e.Message}", e);
        }
        catch (IOException e) when (Disk.Classify(e) == DiskError.Full)
        {
            throw new CommandException(
                CommandExitCode.NoSpace, "no-space",
                $"the volume of {Request.Folder} is full; free some space and run the same command to resume");
        }
    }

    private async Task<RestoreResult> VerifyAsync(RestoreSource source)
    {
        var verdicts = await CreatePipeline(source, Request.Folder).VerifyAsync(source.Selection);
        var intact = verdicts.Where(v => v.Outcome == FileVerificationStatus.Intact).Select(v => v.File).ToList();
        return RestoreHandler.MapVerdicts(
            Request.Folder, verdicts, intact.Count == 0 ? null : CheckProof(source, intact, Request.Folder));
    }

    private async Task<RestoreResult> RestoreAsync(RestoreSource source)
    {
        var selection = IsArchive ? RestoreFileSelection.Create(source.Selection.Content, []) : source.Selection;
        var shelf = IsArchive ? new ShelfCopyWriter(Request.Folder, selection.Content, source.Proof) : null;
        var folder = shelf?.DataFolder ?? Request.Folder;
        var outcome = await (shelf?.WriteAsync(WriteFilesAsync) ?? WriteFilesAsync());
        return RestoreHandler.MapOutcome(
            folder, outcome with { Proof = CheckProof(source, selection.Files, folder) },
            inspects: source.Model?.State == ModelReplyMapper.Proposed);

        Task<RestoreOutcome> WriteFilesAsync() => CreatePipeline(source, folder).RunAsync(selection, source.Fetch);
    }

    private RestorePipeline CreatePipeline(RestoreSource source, string folder) =>
        new(folder, new LinuxVolumeInspector(), Report, Cancellation)
        {
            Repairs = IsArchive,
            CheckFiles = source.EnforcesProof ? (files, root) => CheckProof(source, files, root) : null,
        };

    private CommitProofResult? CheckProof(RestoreSource source, IEnumerable<ManifestFile> files, string folder)
    {
        var content = source.Selection.Content;
        if (content.Entry.ProofHash is null) return null;
        if (source.Proof is null) return source.MissingProof;
        var result = CommitProofProvider.CheckFiles(source.Proof, content, files, folder, Cancellation);
        return !result.IsRejected || !source.EnforcesProof ? result : throw new CommandException(
            CommandExitCode.VerificationFailed, "verification-failed",
            $"{content.Entry.Model}: {result.Problem}; no file was restored. Do not use the data in {folder}, and " +
            "try another site");
    }
}
