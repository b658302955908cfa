using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>
/// Lists and erases the copies that this node stored for a network that it has left. No node can take them over, so
/// only their owner's confirmation frees the space.
/// </summary>
public sealed class FormerCopyService(
    SwarmHandle swarm, ListingLookup listings, NodeStore store, DonationLedger ledger, ReplicaWorkQueue replicas)
{
    /// <summary>
    /// Lists those with a part in a donated folder, by name. A model is left out if the current network knows it or may
    /// yet list it, if it is also shared from the owner's own files, or if one of its disks is unavailable.
    /// </summary>
    /// <param name="path">The donated folder; empty for the default one.</param>
    /// <param name="cancellation">Cancels the listing.</param>
    public async Task<List<FormerCopy>> ListAsync(string path, CancellationToken cancellation)
    {
        var former = store.Membership.ListFormerModels();
        if (former.Count == 0 || ledger.Find(path) is not { } donation) return [];
        // A successor's catalogue may still be arriving.
        var knowsCatalogue = await swarm.GetSnapshotAsync(cancellation) is null or { IsCaughtUp: true }
            or { View.Nodes.Count: <= 1 };
        if (!knowsCatalogue) return [];
        var unlisted = (await listings.FindAsync(former, cancellation))
            .Where(one => one.Listing.State == ListingState.Local).Select(one => one.Model)
            .Except(store.Offers.List().Where(one => one.RejectionReason is null).Select(one => one.Entry.ModelId));
        var available = ledger.GetStatus().Where(status => status.State != DonationState.Away)
            .ToDictionary(status => status.Donation.Id, status => status.Donation.Path);
        var (keptByOthers, stored) =
            (store.Membership.ListKeptByOthers(), store.Models.List().ToLookup(folder => folder.Key.Model));
        return
        [
            .. from model in unlisted
            let folders = stored[model]
            where folders.Any(folder => folder.Donation == donation.Id)
            where folders.All(folder => folder.Donation is { } id && available.ContainsKey(id))
            let entry = store.Entries.Get(model)
            where entry is not null
            select new FormerCopy
            {
                Model = entry.Model,
                Revision = entry.Revision,
                InfoHashV2 = model.ToString(),
                Bytes = (ulong)folders.SelectMany(folder => ListSlices(folder, entry)).Sum(entry.GetSliceBytes),
                Donations = { folders.Select(folder => available[folder.Donation!.Value]) },
                MayBeLast = !keptByOthers.Contains(model.ToString()),
            } into copy
            orderby copy.Model
            select copy,
        ];
    }

    /// <summary>
    /// Erases those of the folder's copies that the owner has confirmed, and returns a note on the result. It adds no
    /// decline rule, so the node can return to the network, and an erasure that fails is not resumed.
    /// </summary>
    internal async Task<string> EraseAsync(string path, IEnumerable<string> confirmed, CancellationToken cancellation)
    {
        var copies = (await ListAsync(path, cancellation)).IntersectBy(confirmed, copy => copy.InfoHashV2).ToList();
        List<FormerCopy> erased = [];
        foreach (var copy in copies)
        {
            cancellation.ThrowIfCancellationRequested();
            var model = new Hash256(Convert.FromHexString(copy.InfoHashV2));
            // Meanwhile the node may have joined a network, or the donation may have ended and left the files.
            var listing = await listings.FindAsync(model, cancellation);
            if (listing.State != ListingState.Local || store.Models.ListFolders(model).Count == 0) continue;
            await replicas.UnshareAsync(model, deleteFiles: true);
            if (store.Models.ListFolders(model).Count == 0) erased.Add(copy);
        }
        var kept = confirmed.Except(erased.Select(copy => copy.InfoHashV2)).Count();
        return $"Erased {Describe(erased)}"
            + (kept == 0 ? "" : $", but not the other {kept}: see `weightswarm status`");
    }

    /// <summary>Formats the number and size of some copies, such as "3 models (2 GB)".</summary>
    public static string Describe(IReadOnlyCollection<FormerCopy> copies) =>
        $"{Plural.Format(copies.Count, "model")} ({ByteSize.FormatCompact(copies.Sum(copy => (decimal)copy.Bytes))})";

    // A folder that has yet to be scanned may have the whole model.
    private IEnumerable<int> ListSlices(LocalModelFolder folder, CatalogueEntry entry) =>
        store.Models.Flags.Has(folder.Key, ModelFolderStateKey.Scan) ? Enumerable.Range(0, entry.Slices)
        : folder.Verified.Slices.Union(store.Trash.GetRestorable(folder.Key).Slices);
}
