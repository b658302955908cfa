using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Import.Anywhere.Jobs;

/// <summary>A copy in this network that has wanted files. <c>IsHeld</c> means that this node stores it all.</summary>
internal sealed record PreservedCopy(ModelCommit Commit, CommitCoverage Coverage, byte[] Proof, bool IsHeld);

/// <summary>Finds this network's proved and available copies of a commit, whole or partial.</summary>
public sealed class PreservedCommits(SwarmHandle swarm, ModelContentProvider contents, CommitProofProvider proofs)
{
    // Each may have to be read from other nodes.
    private const int MaxCopies = 16;

    internal async Task<ModelCommit?> FindWholeAsync(NameQuery query, CancellationToken cancellation) =>
        (await ListCommitsAsync(query, cancellation)).Find(one => one.Completeness == ModelFileSetCompleteness.Commit);

    /// <summary>Lists the copies, the fullest first.</summary>
    internal async Task<List<PreservedCopy>> ListAsync(NameQuery query, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        List<PreservedCopy> copies = [];
        foreach (var commit in (await ListCommitsAsync(query, cancellation)).Take(MaxCopies))
        {
            if ((await contents.GetAsync(commit, cancellation)).Content is not { } content) continue;
            var holders = ModelSourceFinder.GetCompleteHolders(snapshot, commit.ModelId);
            if ((await proofs.GetAsync(content, holders, cancellation))?.Proof.ToBytes() is not { } proof) continue;
            var isHeld = ModelSourceFinder.GetOwnReadableSlices(snapshot, commit.ModelId).Count == commit.Entry.Slices;
            if (CommitCoverage.Compute(query, content.CommitManifest, proof) is { Files.IsEmpty: false } coverage)
                copies.Add(new(commit, coverage, proof, isHeld));
        }
        return [.. copies.OrderByDescending(copy => (copy.Coverage.Files.Length, -copy.Commit.Files))];
    }

    private async Task<List<ModelCommit>> ListCommitsAsync(NameQuery query, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        return [.. (await swarm.ListEntriesAsync(cancellation)).ListCommits().Where(commit =>
            commit.ProofHash is not null && GitCommitProofVerifier.GetCommitId(commit.Revision) == query.Commit
            && commit.Repository.Equals(query.Repository, StringComparison.OrdinalIgnoreCase)
            && ModelSourceFinder.GetSlicesWithoutSource(snapshot, commit.ModelId).IsEmpty)];
    }
}
