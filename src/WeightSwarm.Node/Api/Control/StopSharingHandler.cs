using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>unshare</c>, which stops this node from sharing a model.</summary>
internal sealed class StopSharingHandler(
    SwarmHandle swarm, ModelDeclineRuleService rules, NodeStore store, StateFolder state,
    ReplicaWorkQueue replica, DonationLedger ledger, PinHandler pins)
{
    /// <summary>The reason stored in the decline rule that <c>unshare</c> adds. Rules are found by this text.</summary>
    public const string Reason = "not shared any more";

    public async Task<UnshareReply> UnshareAsync(UnshareRequest request, CancellationToken cancellation)
    {
        await replica.ReconcileAsync().WaitAsync(cancellation);
        var (entry, listing, view) = await swarm.QueryAsync(core =>
        {
            var found = ModelLookup.FindEntry(core?.Snapshot, store, request.Model, prefersCatalogue: false);
            return (found, ModelCatalogueStatus.Find(core, found.ModelId), core?.View);
        }, cancellation);
        // Decided here and only here, so that a later withdrawal never turns a waiting unshare into a deletion.
        var deletes = request.Now || listing.IsWithdrawn;
        var reply = Describe(store.Entries.Get(entry.ModelId) ?? entry, listing, view, deletes);
        if (request.Preview) return reply;
        // The rule comes first, so that the planner does not fetch the model again.
        reply.Rule = (uint)AddRule(entry, listing);
        reply.RuleCoversName = reply.Rule < UnsharedModelStore.FirstLocalRule;
        pins.Set(entry.ModelId, isPinned: false);
        await replica.UnshareAsync(entry.ModelId, deletes);
        if (deletes) reply.PendingFolders.AddRange(store.Models.ListFolders(entry.ModelId).Select(m => m.Key.Folder));
        return reply;
    }

    /// <summary>
    /// Returns the number, as listed by <c>declined</c>, of the rule that <c>unshare</c> added for any revision of this
    /// model; null if there is none.
    /// </summary>
    public int? FindRule(CatalogueEntry entry) => store.Unshared.GetRule(entry.ModelId)
        ?? rules.Rules.FirstOrDefault(stored => stored.Rule == CreateRule(entry))?.Number;

    private static ModelDeclineRule CreateRule(CatalogueEntry entry) => new() { Name = entry.Model, Reason = Reason };

    /// <summary>
    /// Adds a decline rule, so that this node does not fetch the model again. The rule stays local if the model is not
    /// in the catalogue, because publishing it would reveal the model's name.
    /// </summary>
    private int AddRule(CatalogueEntry entry, ModelCatalogueStatus listing)
    {
        if (listing.State != ModelCatalogueState.Catalogued || entry.Model.Length > ModelDeclineRule.MaxNameLength
            || rules.TryDecline(CreateRule(entry)) is not { } rule)
            return store.Unshared.AddWithLocalRule(entry.ModelId);
        store.Unshared.Add(entry.ModelId, rule);
        return rule;
    }

    private UnshareReply Describe(CatalogueEntry entry, ModelCatalogueStatus listing, SwarmView? view, bool deletes)
    {
        var localModels = store.Models.ListFolders(entry.ModelId);
        var donated = localModels.Where(local => !local.InPlace).ToList();
        var hasUnknownSlices = HasUnknownSlices(entry, donated);
        var reply = new UnshareReply
        {
            Name = entry.Model,
            Revision = entry.Revision,
            InfoHashV2 = entry.ModelId.ToString(),
            State = ModelReplyMapper.FormatState(listing.State),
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
        if (deletes && slices.Count > 0 && !hasUnknownSlices && listing.CanSeed(entry)
            && view?.Find(entry.ModelId) is { IsWatched: true } model)
        {
            var copies = slices.Distinct()
                .Select(slice => view.GetOtherHolders(model, [slice], ReplicaAvailability.Staying).Count()).ToList();
            (reply.OtherCopies, reply.SlicesOnlyHere) = ((uint)copies.Min(), (uint)copies.Count(count => count == 0));
        }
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
        || ledger.GetStatus().Where(status => status.State != DonatedFolderState.Away)
            .Select(status => DonatedFolderStructure.GetModelFolder(status.Donation.Path, entry.ModelId))
            .Except(donated.Select(local => local.Key.Folder)).Any(Directory.Exists);

    private IEnumerable<int> ListSlicesOnDisk(LocalModelFolder local) =>
        local.Verified.Slices.Union(store.Trash.GetRestorable(local.Key).Slices)
            .Union(store.Scrubs.ListSuspect(local.Key));
}
