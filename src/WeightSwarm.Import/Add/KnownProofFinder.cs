using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Import.Add;

/// <summary>What other entries show about a commit.</summary>
/// <param name="Proof">Covers a list of files. The contents of those that Git stores have yet to be compared.</param>
/// <param name="IsPublic">Whether the commit was public, and is not known to be gated.</param>
internal sealed record KnownProof(GitCommitProof Proof, bool IsPublic)
{
    public CommitProofSource Source => (_, _, _) => Task.FromResult(Proof);
}

/// <summary>
/// Finds a commit's proof among the catalogue's other entries of that commit. A proof belongs to the commit, so it also
/// serves a cache that turns up after the hub has deleted the model.
/// </summary>
public sealed class KnownProofFinder(
    SwarmHandle swarm, ModelContentProvider contents, CommitProofProvider proofs, NodeStore store)
{
    // Each may have to be read from other nodes.
    private const int MaxSources = 8;

    /// <summary>
    /// Returns what the entries of one commit have in common; null for another kind of revision. It includes the
    /// repository, because a private fork has the commits of its public original.
    /// </summary>
    internal static string? GetKey(ModelCommit commit) => GitCommitProofVerifier.GetCommitId(commit.Revision) is { } id
        ? $"{commit.Repository.ToLowerInvariant()}@{id}" : null;

    /// <summary>
    /// Returns null if no reachable node has a proof, or the proofs contradict a file or lack its folder.
    /// </summary>
    internal async Task<KnownProof?> FindAsync(ModelCommit commit, Manifest manifest, CancellationToken cancellation)
    {
        if (GetKey(commit) is not { } key) return null;
        if (await swarm.GetViewAsync(cancellation) is not { } view) return null;
        var others = view.Models.Select(model => model.Entry).ListCommits()
            .Where(other => other.ProofHash is not null && GetKey(other) == key)
            .OrderByDescending(other => (other.IsKnownPublic(), other.Files)).Take(MaxSources);
        List<(ModelCommit Commit, GitCommitProof Proof)> found = [];
        foreach (var other in others)
        {
            var holders = await swarm.GetHoldersAsync(other.ModelId, cancellation);
            if ((await contents.GetAsync(other, holders, cancellation)).Content is { } content
                && await proofs.GetAsync(content, holders, cancellation) is { } proof)
                found.Add((other, proof.Proof));
        }
        if (found.Count == 0) return null;

        // Each proof has only the folders of its own entry's files.
        var merged = new GitCommitProof(
            found[0].Proof.Commit, [.. found.SelectMany(one => one.Proof.Trees)],
            [.. found.SelectMany(one => one.Proof.Links)]).Trim(manifest.Files.Select(file => file.Path));
        if (GitCommitProofVerifier.Verify(merged, commit.Revision, manifest).Chain is null) return null;
        var isGated = GatedCommits.IsGated(store, view, commit)
            || found.Exists(one => GatedCommits.IsGated(store, view, one.Commit));
        var isPublic = found.Exists(one => one.Commit.IsKnownPublic());
        return new(merged, isPublic && !isGated && !view.Policy.IsPrivate);
    }
}
