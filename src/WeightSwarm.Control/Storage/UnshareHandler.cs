using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Server;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>Handles <c>unshare</c>, which stops this node from sharing a model.</summary>
public sealed class UnshareHandler(
    ModelLookup lookup, UnsharePreviewer previewer, ModelDeclineRuleService rules, NodeStore store,
    ReplicaWorkQueue replicas, PinHandler pins, IReadOnlyReplicaTable table) : IControlHandler
{
    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs =>
        [new("Unshare", UnshareAsync), new("PreviewUnshareWithdrawn", PreviewWithdrawnAsync)];

    /// <summary>Previews the deletion of each <see cref="WithdrawnCopy"/>.</summary>
    public async Task<UnshareOutput> PreviewWithdrawnAsync(CancellationToken cancellation)
    {
        await replicas.ReconcileAsync().WaitAsync(cancellation);
        var output = new UnshareOutput();
        foreach (var copy in WithdrawnCopy.List(table, store))
            output.Models.Add(
                await UnshareAsync(new() { Model = $"{copy.Entry.ModelId}", Preview = true }, cancellation));
        return output;
    }

    /// <summary>Stops sharing a model, or previews what that would do.</summary>
    /// <exception cref="CommandException">It would erase more than the request's consent covers.</exception>
    public async Task<UnshareReply> UnshareAsync(UnshareRequest request, CancellationToken cancellation)
    {
        await replicas.ReconcileAsync().WaitAsync(cancellation);
        var target = await lookup.FindRemovableAsync(request.Model, cancellation);
        var entry = target.RequireWholeModel("unshare");
        var reply = await previewer.PreviewAsync(entry, request.Now, cancellation);
        reply.Commits.Add(target.Commits);
        if (request.Preview) return reply;
        if (UnshareConsent.FindObjection(reply, request.Consent) is { } objection) throw objection;
        var isFormer = reply.GetState() == ModelState.Local && reply.Folders.Count == 0
            && store.Membership.ListFormerModels().Contains(entry.ModelId);
        // The rule comes first, so that the planner does not fetch the model again.
        var coversName = reply.GetState() == ModelState.Active
            && MeansWholeName(request.Model, entry, await lookup.ListCataloguedAsync(cancellation));
        reply.Rule = (uint)AddRule(entry, coversName);
        await rules.PublishAsync(cancellation);
        reply.RuleCoversName = reply.Rule < UnsharedModelStore.FirstLocalRule;
        pins.Set(entry.ModelId, isPinned: false);
        await replicas.UnshareAsync(entry.ModelId, reply.Deletes);
        if (reply.Deletes)
            reply.PendingFolders.AddRange(store.Models.ListFolders(entry.ModelId).Select(m => m.Key.Folder));
        // Clearing up after leaving a network must not keep the node from fetching the model when it rejoins.
        if (isFormer && reply is { Deletes: true, PendingFolders.Count: 0, RuleCoversName: false })
        {
            store.Unshared.Remove(entry.ModelId);
            reply.Rule = 0;
        }
        return reply;
    }

    /// <summary>
    /// Returns the number, as listed by <c>declined</c>, of the rule that <c>unshare</c> added for any revision of this
    /// model; null if there is none.
    /// </summary>
    public int? FindRule(CatalogueEntry entry) => store.Unshared.GetRule(entry.ModelId)
        ?? rules.Rules.FirstOrDefault(stored => stored.Rule == CreateRule(entry))?.Number;

    /// <summary>
    /// Whether removing an entry may decline its name, and so its future revisions. It may not if that would also
    /// decline another catalogued entry, or the quantisations beside the one that the user named.
    /// </summary>
    internal static bool MeansWholeName(string text, CatalogueEntry entry, IEnumerable<CatalogueEntry> catalogue)
    {
        var isOnlyEntry = !catalogue.Any(other => other.ModelId != entry.ModelId
            && other.Model.Equals(entry.Model, StringComparison.OrdinalIgnoreCase));
        return isOnlyEntry && (!entry.IsSelection || text.Equals(entry.Model, StringComparison.OrdinalIgnoreCase));
    }

    private static ModelDeclineRule CreateRule(CatalogueEntry entry) =>
        ModelDeclineRuleStore.CreateUnshareRule(entry.Model);

    /// <summary>
    /// Adds a decline rule, so that this node does not fetch the model again. A rule for the name is published,
    /// so <paramref name="coversName"/> must be false for a model that is not in the catalogue.
    /// </summary>
    private int AddRule(CatalogueEntry entry, bool coversName)
    {
        if (!coversName || entry.Model.Length > ModelDeclineRule.MaxNameLength
            || rules.TryDecline(CreateRule(entry)) is not { } rule)
            return store.Unshared.AddWithLocalRule(entry.ModelId);
        store.Unshared.Add(entry.ModelId, rule);
        return rule;
    }
}
