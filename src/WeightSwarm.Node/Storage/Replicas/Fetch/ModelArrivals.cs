using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas.Fetch;

/// <summary>
/// Adds a model that was downloaded complete, outside the engine, to a donation. From then on it is held like any
/// other, and released when peers have enough copies.
/// </summary>
internal sealed class ModelArrivals(
    NodeStore store, DonationLedger ledger, CustodyTable table, SliceFetcher fetcher, ModelTorrents torrents,
    LocalModels locals, HoldingBook holdings)
{
    /// <summary>Ingests a model whose every byte is on disk and has been hashed.</summary>
    /// <exception cref="IOException">The donation is gone, or a disk operation failed.</exception>
    public async Task TakeInAsync(FetchQueue.TakeIn arrival, CancellationToken stopping)
    {
        var (entry, content) = (arrival.Content.Entry, arrival.Content);
        if (table.Models.TryGetValue(entry.ModelId, out var known))
        {
            if (known.Held.Count == entry.Slices)
            {
                // This may be the save folder itself, if an earlier run stopped before reporting success.
                if (!arrival.Folder.StartsWith(known.SaveFolder + "/", StringComparison.Ordinal))
                    await Task.Run(() => Directory.Delete(arrival.Folder, recursive: true), stopping);
                return;
            }
            await fetcher.GiveUpAllAsync(known, stopping);
            await torrents.LeaveAsync(known, stopping);
        }
        if (ledger.Look(arrival.Donation) is not { State: not DonationState.Away } status)
            throw new IOException($"the donation that contains '{arrival.Folder}' is unavailable");
        var folder = DonationFolder.OfModel(status.Donation.Path, entry.ModelId);
        var key = new LocalModelKey(entry.ModelId, folder);
        // Existing data is replaced with identical bytes, and is not trusted until they are in place.
        foreach (var slice in store.Scrubs.Doubted(key)) holdings.EndDoubt(key, slice);
        store.Models.Remove(key);
        locals.SaveEntry(entry);
        var layout = DiskFiles.Of(content, ledger.CutsFiles(arrival.Donation));
        await Task.Run(() => ArrivedFiles.Place(arrival.Folder, folder, content.Metainfo, layout), stopping);
        await locals.OnCreatedAsync(content, arrival.Donation, folder, stopping);
        store.Models.Add(key, arrival.Donation, []);
        store.Unshared.Remove(entry.ModelId);
        var all = SliceSet.All(entry.Slices);
        foreach (var slice in all.Slices) store.Models.MarkSliceVerified(key, slice);
        await locals.ServeAsync(content, new LocalModel(key, arrival.Donation, all, []), isWhole: true, stopping);
        holdings.PublishRoom();
    }
}
