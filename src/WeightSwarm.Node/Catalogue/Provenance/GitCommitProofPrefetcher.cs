using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Catalogue.Provenance;

/// <summary>
/// Fetches the proofs that this node's models match their Git commits. A restore years later can then find a proof even
/// if Hugging Face and the node that added the model are gone.
/// </summary>
internal sealed class GitCommitProofPrefetcher(
    CommitProofProvider proofs, ModelContentProvider contents, ContentAddressedStore store, SwarmHandle swarm,
    Clock clock) : PeriodicLoop(clock)
{
    protected override long IntervalMs => swarm.PollTimings.ReconcileMs;

    protected override bool WaitsFirst => true;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        if (await swarm.GetSnapshotAsync(stopping) is not { View: { } view } snapshot) return;
        foreach (var entry in view.Models.Select(model => model.Entry))
            if (entry.ProofHash is { } proof && snapshot.Held.ContainsKey(entry.ModelId)
                && store.GetSize(proof) is null && proofs.FindRejection(entry) is null)
                await FetchAsync(entry, stopping);
    }

    private async Task FetchAsync(CatalogueEntry entry, CancellationToken stopping)
    {
        try
        {
            var holders = await swarm.GetHoldersAsync(entry.ModelId, stopping);
            if (await contents.GetAsync(entry, holders, stopping) is ({ } content, _))
                await proofs.GetAsync(content, holders, stopping);
        }
        catch (IOException)
        {
            // The disk may be full. The next round retries.
        }
    }
}
