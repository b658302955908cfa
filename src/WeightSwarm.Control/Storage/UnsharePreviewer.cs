using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Works out what <c>unshare</c> would delete, and which copies would remain.</summary>
public sealed class UnsharePreviewer(
    SwarmHandle swarm, ListingLookup statuses, NodeStore store, StateFolder state, DonationLedger ledger,
    DonationReporter reporter)
{
    internal async Task<UnshareReply> PreviewAsync(CatalogueEntry entry, bool now, CancellationToken cancellation)
    {
        var listing = await statuses.FindAsync(entry.ModelId, cancellation);
        var view = await swarm.GetViewAsync(cancellation);
        // Decided here and only here, so that a later withdrawal never turns a waiting unshare into a deletion.
        return Describe(store.Entries.Get(entry.ModelId) ?? entry, listing, view, deletes: now || listing.IsWithdrawn);
    }

    private UnshareReply Describe(CatalogueEntry entry, ModelListing listing, SwarmView? view, bool deletes)
    {
        var localModels = store.Models.ListFolders(entry.ModelId);
        var donated = localModels.Where(local => !local.InPlace).ToList();
        var hasUnknownSlices = HasUnknownSlices(entry, donated);
        var reply = new UnshareReply
        {
            Name = entry.Model,
            Revision = entry.Revision,
            Selection = view?.Labels.GetSelection(entry) ?? "",
            InfoHashV2 = entry.ModelId.ToString(),
            State = ModelReplyMapper.MapState(listing.State).ToName(),
            Folders =
                { localModels.Where(m => m.InPlace)
                    .Select(m => ModelSymlinkFolders.GetOwnerFolder(state, m.Key.Folder)) },
            InDonation = donated.Count > 0 || hasUnknownSlices,
            Deletes = deletes,
        };
        var slices = donated.SelectMany(local => deletes ? ListSlicesOnDisk(local) : local.Verified.Slices).ToList();
        var size = ((uint)slices.Count, (ulong)slices.Sum(entry.GetSliceBytes));
        if (deletes) (reply.SlicesDeleted, reply.BytesDeleted) = size;
        else (reply.SlicesLeft, reply.BytesLeft) = size;
        if (view?.Find(entry.ModelId) is not { } model
            || !LocalCatalogueEntryStore.HaveSameSlices(model.Entry, entry)) return reply;
        if (slices.Count > 0 && !hasUnknownSlices)
        {
            var copies = slices.Distinct()
                .Select(slice => view.CountOtherCopies(model, slice, ReplicaAvailability.Staying)).ToList();
            (reply.OtherCopies, reply.SlicesOnlyHere) = ((uint)copies.Min(), (uint)copies.Count(count => count == 0));
        }
        reply.LastCommits.AddRange(view.ListLastCommits(model).Select(one => one.ShortName));
        if (!deletes)
        {
            List<(Hash256, int)> leaving = [.. slices.Distinct().Select(slice => (entry.ModelId, slice))];
            var explainer = reporter.CreateExplainer(view);
            reply.Advice.AddRange(explainer.Explain(leaving, []).Select(advice => advice.Text));
            reply.Scarce.AddRange(explainer.ListScarce(leaving));
        }
        reply.Hosted = ModelVerdictEvaluator.MayRefetch(model);
        // An offline holder may return, so it is no reason to give the model up.
        reply.LastCopy = localModels.SelectMany(local => local.Verified.Slices).Any(
            slice => !model.Holders.Any(holder => holder.Node != view.Self && holder.Verified.Contains(slice)));
        return reply;
    }

    /// <summary>
    /// Whether donated folders may contain slices of the model that the database does not list, for example after
    /// adopting another node's folder with <c>--take-over</c>.
    /// </summary>
    private bool HasUnknownSlices(CatalogueEntry entry, List<LocalModelFolder> donated) =>
        donated.Exists(local =>
            store.Models.Flags.Has(local.Key, ModelFolderStateKey.Scan)
            || !store.Models.Flags.GetPartial(local.Key).IsEmpty)
        || ledger.GetStatus().Where(status => status.State != DonationState.Away)
            .Select(status => DonationStructure.GetModelFolder(status.Donation.Path, entry.ModelId))
            .Except(donated.Select(local => local.Key.Folder)).Any(Directory.Exists);

    private IEnumerable<int> ListSlicesOnDisk(LocalModelFolder local) =>
        local.Verified.Slices.Union(store.Trash.GetRestorable(local.Key).Slices)
            .Union(store.Scrubs.ListSuspect(local.Key));
}
