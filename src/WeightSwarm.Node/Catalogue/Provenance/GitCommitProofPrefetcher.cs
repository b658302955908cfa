using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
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
    CommitProofProvider proofs, ModelMetadataProvider contents, ContentAddressedStore store, SwarmHandle swarm,
    Clock clock)
    : BackgroundLoop
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        while (true)
        {
            // Poll quickly until the network's timing profile is known.
            var timings = swarm.Charter?.Policy.Timings ?? TimingProfile.Drill;
            await Task.Delay(TimeSpan.FromMilliseconds(timings.ReconcileMs), clock.Time, stopping);
            foreach (var entry in ListHeldWithProof(await swarm.GetSnapshotAsync(stopping)))
                if (store.GetSize(entry.ProofHash!.Value) is null && proofs.FindRejection(entry) is null)
                    await FetchAsync(entry, stopping);
        }
    }

    private static List<CatalogueEntry> ListHeldWithProof(SwarmSnapshot? snapshot) =>
    [
        .. (snapshot?.View?.Models.Select(model => model.Entry) ?? [])
            .Where(entry => entry.ProofHash is not null && snapshot!.Held.ContainsKey(entry.ModelId)),
    ];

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
