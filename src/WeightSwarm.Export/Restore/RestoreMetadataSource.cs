using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Export.Restore;

/// <summary>Gets the manifest, .torrent and commit proof for a restore, from this node or its peers.</summary>
public sealed class RestoreMetadataSource(
    SwarmHandle swarm, ModelContentProvider contents, CommitProofProvider proofs, Clock clock)
{
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Gets the model's metadata, with retries because a freshly started daemon has no peers yet.</summary>
    internal async Task<ModelContent> LocateAsync(
        ModelCommit commit, Action<RestoreProgress> report, CancellationToken cancellation)
    {
        report(new RestoreProgress(RestorePhase.Locating, 0, commit.Bytes, 0, 0, ""));
        var until = clock.Now.MonotonicMs + swarm.Timings.RestoreTimeoutMs;
        using var timer = new PeriodicTimer(_retryInterval, clock.Time);
        while (true)
        {
            var (content, problem) = await contents.GetAsync(commit, cancellation);
            if (content is not null) return content;
            if (clock.Now.MonotonicMs >= until)
                throw new CommandException(
                    ErrorCode.NoMetainfo,
                    $"{commit.Model}: {problem}; `weightswarm why {ShellQuoting.Quote(commit.Model)}` shows which " +
                    "nodes hold it");
            await timer.WaitForNextTickAsync(cancellation);
        }
    }

    /// <summary>Checks verified files against the model's commit proof; null if it has none.</summary>
    internal async Task<CommitProofResult?> CheckCommitProofAsync(
        ModelContent content, IEnumerable<ManifestFile> files, Func<ManifestFile, string?> getPath,
        CancellationToken cancellation)
    {
        if (content.Commit.ProofHash is null) return null;
        var holders = await swarm.GetHoldersAsync(content.Entry.ModelId, cancellation);
        return await proofs.VerifyAsync(content, holders, getPath, isHashed: true, cancellation, files);
    }

    /// <summary>Checks only the list of files against the model's commit proof; null if it has none.</summary>
    public Task<CommitProofResult?> CheckCommitProofAsync(ModelContent content, CancellationToken cancellation) =>
        CheckCommitProofAsync(content, content.CommitManifest.Files, _ => null, cancellation);
}
