using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// Fetches the proofs that this node's models match their Git commits. A restore years later can then find a proof even
/// if Hugging Face and the node that added the model are gone. A new model or proof does not wait for the next retry.
/// </summary>
internal sealed class GitCommitProofPrefetcher(
    CommitProofProvider proofs, ModelContentProvider contents, NodeStore store, SwarmHandle swarm,
    PeerMetadataFetcher fetcher, Clock clock) : PeriodicLoop(clock)
{
    private const int MaxSpareBytes = 64 << 10, MaxSpareAttempts = 3;

    private readonly Dictionary<Hash256, int> _spareAttempts = [];
    private readonly HashSet<Hash256> _triedModels = [];
    private object? _seenEntries;
    private long _nextRetryMs;

    protected override long IntervalMs => swarm.PollTimings.CommitPollMs;

    protected override bool WaitsFirst => true;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var local = store.Entries.Snapshot;
        var isRetryDue = Clock.Now.MonotonicMs >= _nextRetryMs;
        if (!isRetryDue && ReferenceEquals(local, _seenEntries)) return;
        if (await swarm.GetSnapshotAsync(stopping) is not { View: { } view } snapshot) return;
        if (isRetryDue) _triedModels.Clear();
        foreach (var entry in view.Models.Select(model => model.Entry))
            if (local.ContainsKey(entry.ModelId) && LacksProof(entry) && _triedModels.Add(entry.ModelId))
                await FetchAsync(entry, stopping);
        _seenEntries = local;
        if (!isRetryDue) return;
        foreach (var entry in view.Models.Select(model => model.Entry))
            if (entry.ProofHash is { } proof && _spareAttempts.GetValueOrDefault(proof) < MaxSpareAttempts
                && snapshot.Declines.FindMatchingRule(entry) is null
                && ModelSourceFinder.GetHolders(snapshot, entry.ModelId) is [_, ..] holders)
                await FetchSpareAsync(entry, proof, holders, stopping);
        _nextRetryMs = Clock.Now.MonotonicMs + swarm.Timings.CommitProofRetryMs;
    }

    private bool LacksProof(CatalogueEntry entry) => entry.ProofHash is { } proof
        && store.Content.GetSize(proof) is null && proofs.FindRejection(entry.FirstCommit) is null;

    /// <summary>
    /// Keeps the proof of a model that other nodes store, if it is small. Should they all go, an outside seeder can
    /// return the files, but not their proof.
    /// </summary>
    private async Task FetchSpareAsync(
        CatalogueEntry entry, Hash256 proof, IReadOnlyList<NodeId> holders, CancellationToken stopping)
    {
        if (store.Content.GetSize(proof) is null
            && await fetcher.GetAsync(entry.ManifestHash, MaxSpareBytes, holders, stopping) is { } listed
            && Manifest.Parse(listed).Manifest is { } manifest)
            await contents.SaveProofAsync(entry, manifest, MaxSpareBytes, stopping);
        // Counted last, so that a full disk uses up no attempt.
        _spareAttempts[proof] = _spareAttempts.GetValueOrDefault(proof) + 1;
    }

    private async Task FetchAsync(CatalogueEntry entry, CancellationToken stopping)
    {
        var holders = await swarm.GetHoldersAsync(entry.ModelId, stopping);
        if (await contents.GetAsync(entry, holders, stopping) is ({ } content, _))
            await proofs.GetAsync(content, holders, stopping);
    }
}
