using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>Progress of a restore.</summary>
/// <param name="Phase">The current step.</param>
/// <param name="Bytes">Bytes done in this phase.</param>
/// <param name="TotalBytes">Total bytes in this phase.</param>
/// <param name="Sources">The number of connected peers.</param>
/// <param name="BytesPerSecond">The download rate.</param>
/// <param name="File">The current file; may be empty.</param>
public sealed record RestoreProgress(
    RestorePhase Phase, long Bytes, long TotalBytes, int Sources, long BytesPerSecond, string File);

/// <summary>
/// A request to restore a model into a folder, given as an absolute path. Empty <c>Files</c> selects all files.
/// </summary>
public sealed record RestoreJob(ModelCommit Commit, string Folder, ImmutableArray<FileGlob> Files)
{
    /// <summary>Whether to compare the folder with the model, without modifying anything.</summary>
    public bool OnlyVerifies { get; init; }

    /// <inheritdoc cref="CommitProofPolicy"/>
    public CommitProofPolicy ProofPolicy { get; init; } = new();
}

/// <summary>The result of restoring or verifying a number of files with a total size in bytes.</summary>
public sealed record RestoreOutcome(int Files, long Bytes)
{
    /// <summary>Payload received from peers and origins in this run, including discarded data.</summary>
    public long FetchedBytes { get; init; }

    /// <summary>The number of files that were already present and intact.</summary>
    public int Kept { get; init; }

    /// <summary>Relative paths of the files that this run created.</summary>
    public ImmutableArray<string> Created { get; init; } = [];

    /// <summary>The state of each file if the run only verified; otherwise empty.</summary>
    public ImmutableArray<FileVerificationResult> Verdicts { get; init; } = [];

    /// <summary>Relative paths of all the verified files.</summary>
    public ImmutableArray<string> Paths { get; init; } = [];

    /// <summary>The result of checking the files against their Git commit; null without a commit proof.</summary>
    public CommitProofResult? Proof { get; init; }
}

/// <summary>
/// Restores or verifies a model. Either writes its files through a <see cref="RestorePipeline"/>, or streams its pieces
/// to the CLI.
/// </summary>
public sealed class ModelRestorer(
    RestoreMetadataSource metadata, RestorePieceFetcher fetcher, ModelReaderFactory readers,
    AttachmentFetcher attachments, SwarmHandle swarm, IVolumeInspector volumes, IHostApplicationLifetime lifetime)
{
    /// <summary>Restores a model, and completes when every file is in place and verified.</summary>
    /// <exception cref="CommandException">A file is in the way, data is missing or corrupt, or there is no
    /// space.</exception>
    public Task<RestoreOutcome> RestoreAsync(
        RestoreJob request, Action<RestoreProgress> report, CancellationToken cancellation) =>
        RunUntilStoppedAsync(request.Commit, token => RunAsync(request, report, token), cancellation);

    /// <summary>
    /// Gets a model's metadata, and checks the proof that its files match their Git commit. Used for restores in which
    /// the CLI, not the daemon, writes the files.
    /// </summary>
    /// <exception cref="CommandException">The metadata is unavailable.</exception>
    public Task<(ModelContent Content, CommitProofResult? Proof)> DescribeAsync(
        CatalogueEntry entry, CancellationToken cancellation) => RunUntilStoppedAsync(entry.FirstCommit, async token =>
        {
            var content = await metadata.LocateAsync(entry.FirstCommit, _ => { }, token);
            return (content, await metadata.CheckCommitProofAsync(content, token));
        }, cancellation);

    /// <summary>Streams pieces to the CLI, and returns the number of bytes downloaded to do so.</summary>
    /// <exception cref="CommandException">Data is missing or corrupt, or the state folder is full.</exception>
    public Task<long> SendAsync(
        ModelContent content, IReadOnlyList<int> pieces, PieceSender sender, CancellationToken cancellation) =>
        RunUntilStoppedAsync(content.Commit, async token =>
        {
            await using var reader = readers.Create(usesOrigin: true);
            await fetcher.ReadAsync(reader, content, pieces, sender, token);
            return reader.FetchedBytes;
        }, cancellation);

    /// <inheritdoc cref="AttachmentFetcher.ReadAsync"/>
    public Task<byte[]?> ReadAttachedAsync(
        CatalogueEntry entry, AttachedContent content, CancellationToken cancellation) =>
        attachments.ReadAsync(entry.ModelId, content, cancellation);

    /// <summary>Runs part of a model's restore, and ends it with an error for the user if the daemon stops.</summary>
    public async Task<T> RunUntilStoppedAsync<T>(
        ModelCommit commit, Func<CancellationToken, Task<T>> work, CancellationToken cancellation)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellation, lifetime.ApplicationStopping);
        try
        {
            return await work(linked.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new CommandException(
                ErrorCode.Stopping,
                $"the daemon is stopping; once it is running again, run the same command to resume {commit.Model}");
        }
        catch (CommandException e) when (e.ExitCode == ExitCode.Incomplete)
        {
            var earlier = ModelSourceFinder.SuggestEarlier(await swarm.GetSnapshotAsync(linked.Token), commit);
            if (earlier.Length == 0) throw;
            throw new CommandException(e, $"{e.Message}; {earlier}");
        }
    }

    private async Task<RestoreOutcome> RunAsync(
        RestoreJob request, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        var content = await metadata.LocateAsync(request.Commit, report, cancellation);
        var source = new ModelRestoreSource(
            RestoreFileSelection.Create(content, request.Files),
            (missing, staging) => fetcher.FetchAsync(missing, staging, report, cancellation),
            attached => ReadAttachedAsync(request.Commit.Entry, attached, cancellation),
            request.ProofPolicy,
            (files, getPath) => metadata.CheckCommitProofAsync(content, files, getPath, cancellation));
        return await new RestorePipeline(source, request.Folder, volumes, report, cancellation)
            .RunAsync(request.OnlyVerifies);
    }
}
