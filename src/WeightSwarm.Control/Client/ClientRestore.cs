using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Export.Offline;
using WeightSwarm.Export.Restore;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;
using WeightSwarm.V1;
using ManifestFile = WeightSwarm.Core.Content.Models.ManifestFile;
using RestoreProgress = WeightSwarm.Export.Restore.RestoreProgress;

namespace WeightSwarm.Control.Client;

/// <summary>A model's torrent, with its commit proof (null if unavailable) and the ways to get its files.</summary>
internal sealed record RestoreSource(ModelContent Content, byte[]? Proof, RestoreFetcher Fetch, AttachedReader Read)
{
    /// <summary>The commit to restore; null for the torrent's own.</summary>
    public required CommitAttachment? Commit { get; init; }

    /// <summary>The files to restore; empty for all.</summary>
    public required ImmutableArray<FileGlob> Globs { get; init; }

    /// <summary>The resolved name, unless a daemon resolved it.</summary>
    public ResolvedName? Name { get; init; }

    /// <summary>The result to report if the entry refers to a proof that is unavailable.</summary>
    public CommitProofResult? MissingProof { get; init; }

    /// <inheritdoc cref="CommitProofPolicy"/>
    public CommitProofPolicy Policy { get; init; } = new();

    /// <summary>The model as the source describes it; null to describe it from its entry.</summary>
    public ModelInfo? Model { get; init; }
}

/// <summary>Runs a <see cref="RestorePipeline"/> in the CLI's process, from a daemon, disks or a site.</summary>
/// <param name="Request">The model, the files and the absolute path of the folder.</param>
/// <param name="User">The user whose permissions apply to the folder; null for this process's own.</param>
/// <param name="Report">Receives the progress.</param>
/// <param name="Cancellation">Stops the restore, which can then be resumed.</param>
public sealed record ClientRestore(
    RestoreRequest Request, UnixUser? User, Action<RestoreProgress> Report, CancellationToken Cancellation)
{
    /// <summary>Whether the folder is a shelf copy, which gets the whole model and its recovery metadata.</summary>
    public bool IsArchive { get; init; }

    internal ImmutableArray<FileGlob> Globs => FilePatterns.Parse(Request.Files);

    private bool WritesShelf => IsArchive && !Request.Verify;

    /// <exception cref="CommandException">A file is in the way, data is missing or corrupt, or there is no
    /// space.</exception>
    internal Task<RestoreResult> RunAsync(RestoreSource source) => RunAsUserAsync(
        source.Content.Commit.Model,
        // A shelf copy is the torrent, with every commit beside it.
        async () => await RestoreAsync(WritesShelf ? source : await OpenCommitAsync(source)));

    /// <summary>Runs a restore with the user's permissions, and explains a failed engine or a full disk.</summary>
    internal async Task<RestoreResult> RunAsUserAsync(string model, Func<Task<RestoreResult>> restore)
    {
        using var rights = UnixUserImpersonation.Become(User);
        try
        {
            return await restore();
        }
        catch (TorrentEngineException e)
        {
            throw new IOException($"{model} cannot be downloaded: {e.Message}", e);
        }
        catch (IOException e) when (Disk.Classify(e) == DiskError.Full)
        {
            throw new CommandException(
                ErrorCode.NoSpace,
                $"the volume of {Request.Folder} is full; free some space and run the same command to resume");
        }
    }

    private static async Task<RestoreSource> OpenCommitAsync(RestoreSource source)
    {
        if (source.Commit is not { } commit) return source;
        var entry = source.Content.Entry;
        var manifest = await source.Read(new(commit.ManifestHash, CommitAttachment.MaxFileBytes));
        var proof = commit.ProofHash is { } hash ? await source.Read(new(hash, GitCommitProof.MaxBytes)) : null;
        return source with
        {
            Content = source.Content.ForCommit(new ModelCommit(entry, commit), manifest)
                ?? throw ModelRestoreSource.CreateUnavailableError(entry, "the file list"),
            Proof = proof,
            MissingProof = CommitProofResult.CreateUnavailable("the proof of this commit is unavailable"),
        };
    }

    private async Task<RestoreResult> RestoreAsync(RestoreSource source)
    {
        var content = source.Content;
        var shelf = WritesShelf ? new ShelfCopyWriter(Request.Folder, content, source.Proof, source.Read) : null;
        var selection = RestoreFileSelection.Create(content, shelf is null ? source.Globs : []);
        var folder = shelf?.DataFolder ?? Request.Folder;
        var files = new ModelRestoreSource(
            selection, source.Fetch, source.Read, source.Policy with { Reference = Request.Model },
            (wanted, getPath) => Task.FromResult(CheckProof(source, wanted, getPath)));
        var pipeline = new RestorePipeline(files, folder, new LinuxVolumeInspector(), Report, Cancellation)
        {
            Repairs = IsArchive,
        };
        var outcome = shelf is null ? await pipeline.RunAsync(Request.Verify)
            : await shelf.WriteAsync(() => pipeline.RunAsync(onlyVerifies: false));
        if (shelf is not null && source.Commit is { } named && !shelf.OmittedCommits.Contains(named.Revision))
        {
            var archived = CheckArchivedCommit(await OpenCommitAsync(source), folder);
            if (archived is { Problem.Length: > 0 }) outcome = outcome with { Proof = archived };
        }
        var result = RestoreReplyMapper.Map(folder, outcome, inspects: source.Model?.GetState() == ModelState.Proposed);
        result.Model = source.Model ?? ModelReplyMapper.Map(null, [content.Commit])[0];
        if (source.Name is { } name) ModelReplyMapper.AddOthersToRestore(result.Model, name, IsArchive);
        foreach (var commit in shelf?.OmittedCommits ?? [])
            result.Model.Warnings.Add($"the small files of its commit {commit} are unavailable, and were not archived");
        return result;
    }

    // A shelf has an attached file only under its hash, so the policy applies when the commit is restored from there.
    private CommitProofResult? CheckArchivedCommit(RestoreSource commit, string dataFolder)
    {
        var content = commit.Content;
        var inTorrent = content.Manifest.Files.ToHashSet();
        var metadata = DonationStructure.GetMetadataFolder(Path.GetDirectoryName(dataFolder)!, content.Metainfo.Name);
        return CheckProof(commit, content.CommitManifest.Files, file => inTorrent.Contains(file)
            ? Path.Combine(dataFolder, file.Path) : Path.Combine(metadata, CommitAttachment.GetFileName(file.Sha256)));
    }

    private CommitProofResult? CheckProof(
        RestoreSource source, IEnumerable<ManifestFile> files, Func<ManifestFile, string?> getPath)
    {
        var content = source.Content;
        if (source.Proof is null) return content.Commit.ProofHash is null ? null : source.MissingProof;
        return CommitProofProvider.CheckFiles(
            source.Proof, content.Commit.Revision, content.CommitManifest, files, getPath, Cancellation);
    }
}
