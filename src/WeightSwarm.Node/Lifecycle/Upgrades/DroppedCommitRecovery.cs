using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Lifecycle.Upgrades;

/// <summary>
/// Searches the state folder once for commits that version 0.5 dropped from their entries, and adds them to the local
/// entries. They may come from a private network, so only <c>network offer</c> publishes them.
/// </summary>
internal sealed partial class DroppedCommitRecovery(
    NodeStore store, SwarmHandle swarm, Clock clock, ILogger<DroppedCommitRecovery> log) : BackgroundLoop
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        if (store.Values.DroppedCommitsSearched.Get() is null) await Task.Run(() => SearchAsync(stopping), stopping);
        await Task.Delay(Timeout.InfiniteTimeSpan, clock.Time, stopping);
    }

    private async Task SearchAsync(CancellationToken stopping)
    {
        foreach (var former in store.Membership.ListFormerEntries().Where(entry => entry.Active))
            if (store.Entries.Get(former.ModelId) is { } local)
                Keep(local, former.ListUncatalogued(local));

        var entries = store.Entries.List();
        var (manifests, proofs) = ReadUnreferenced([.. entries, .. await swarm.ListEntriesAsync(stopping)], stopping);
        if (manifests.Count > 0 && proofs.Count > 0)
            foreach (var entry in entries)
                Keep(entry, [.. Rebuild(entry, manifests, proofs)]);
        store.Values.DroppedCommitsSearched.Save(clock.Now.UnixMs);
    }

    private void Keep(CatalogueEntry entry, ImmutableArray<CommitAttachment> commits)
    {
        store.Entries.Attach(entry.ModelId, commits);
        foreach (var commit in commits) LogRecovered(commit.Model, commit.Revision, entry.ModelId);
    }

    private (List<Manifest>, List<(Hash256 Hash, GitCommitProof Proof)>) ReadUnreferenced(
        List<CatalogueEntry> entries, CancellationToken stopping)
    {
        var referenced = entries.SelectMany(entry => store.Content.Attachments.ListStored(entry)
            .Concat([entry.ManifestHash, entry.MetainfoHash, entry.ProofHash ?? default]));
        var (manifests, proofs) = (new List<Manifest>(), new List<(Hash256, GitCommitProof)>());
        foreach (var hash in store.Content.List().Except(referenced))
        {
            stopping.ThrowIfCancellationRequested();
            if (store.Content.GetSize(hash) > GitCommitProof.MaxBytes) continue;
            if (store.Content.Read(hash).Bytes is not { } bytes) continue;
            if (Manifest.Parse(bytes).Manifest is { } manifest) manifests.Add(manifest);
            else if (GitCommitProof.Parse(bytes) is { Trees.IsEmpty: false } proof) proofs.Add((hash, proof));
        }
        return (manifests, proofs);
    }

    /// <summary>Pairs proofs with file lists whose files are all in the entry's torrent or in the store.</summary>
    private IEnumerable<CommitAttachment> Rebuild(
        CatalogueEntry entry, List<Manifest> manifests, List<(Hash256 Hash, GitCommitProof Proof)> proofs)
    {
        if (Manifest.Parse(store.Content.Read(entry.ManifestHash).Bytes).Manifest is not { } torrent) yield break;
        var weights = torrent.Files.MaxBy(file => file.Bytes)!;
        var candidates = manifests.FindAll(manifest => manifest.Files.Contains(weights));
        if (candidates.Count == 0) yield break;

        // The torrent's own proof gives the Git ids of its files, so no disk has to wake up.
        var ownProof = entry.ProofHash is { } own ? store.Content.Read(own).Bytes : null;
        var inTorrent = CommitProofProvider.Check(ownProof ?? [], entry.Revision, torrent).Proof?.Chain.Files ?? [];
        foreach (var (hash, proof) in proofs)
        {
            var id = GitObject.ComputeId("commit", proof.Commit.Span);
            if (candidates.Find(manifest => IsWholeCommit(manifest, proof, id)) is not { } files) continue;
            var commit = new CommitAttachment(
                entry.Model, id, files.Hash, files.Bytes, files.Files.Length, clock.Now.UnixMs)
            {
                ProofHash = hash,
                Aliases = ModelAliases.None.WithoutMain(),
            };
            if (id != entry.Revision && !entry.Commits.HasDecided(commit)
                && store.Content.Attachments.IsComplete(entry, commit))
                yield return commit.WithImpliedHazards(files, torrent);
        }

        bool IsWholeCommit(Manifest manifest, GitCommitProof proof, string id) =>
            GitCommitProofVerifier.Verify(proof, id, manifest).Chain is { } chain
            && chain.Files.All(match => match.IsPointer || inTorrent.Contains(match) || IsStored(match))
            && !new CommitFileListing(chain.Commit.Tree, proof.Trees)
                .ListOthers([.. manifest.Files.Select(file => file.Path)]).Any();
    }

    private bool IsStored(CommitFileMatch match) =>
        GitObject.ComputeId("blob", store.Content.Read(match.File.Sha256).Bytes ?? []) == match.Id;

    [LoggerMessage(2821, LogLevel.Warning,
        "Recovered {Model}@{Revision}, which an earlier version dropped; run `weightswarm network offer {Id}` to " +
        "return it to the catalogue")]
    private partial void LogRecovered(string model, string revision, Hash256 id);
}
