using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Export.Restore;
using WeightSwarm.Import.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Lookup;

/// <summary>Finds the model that a command names, in the catalogue or on this node, and describes it.</summary>
public sealed class ModelLookup(SwarmHandle swarm, NodeStore store, IReadOnlyReplicaTable table)
{
    /// <summary>Finds the catalogued or local model that <c>unshare</c> names.</summary>
    internal async Task<RemovalTarget> FindRemovableAsync(string name, CancellationToken cancellation) =>
        ForRemoval(name, FindEntry(await swarm.GetSnapshotAsync(cancellation), store, name, prefersCatalogue: false));

    /// <summary>Interprets a name that has matched a model, for a command that deletes or withdraws it.</summary>
    private RemovalTarget ForRemoval(string name, CatalogueEntry model) =>
        new(name, model, store.Entries.Snapshot.GetValueOrDefault(model.ModelId));

    /// <inheritdoc cref="RequireModels"/>
    public async Task<List<CatalogueEntry>> ListCataloguedAsync(CancellationToken cancellation) =>
        [.. RequireModels(await swarm.GetSnapshotAsync(cancellation)).Select(model => model.Entry)];

    /// <summary>Describes the catalogued and the local models, sorted by name.</summary>
    public async Task<V1.ListReply> ListAsync(CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var unlisted = await DescribeUnlistedAsync(snapshot, cancellation);
        if (snapshot is null && unlisted.Count == 0) throw SwarmHandle.NoNetwork();
        var catalogued = (snapshot?.View?.Models ?? [])
            .Select(m => ModelReplyMapper.MapCatalogued(snapshot!, m.Entry.FirstCommit));
        var models = catalogued.Concat(unlisted).OrderBy(m => m.Name, StringComparer.Ordinal);
        return new V1.ListReply { Models = { models } };
    }

    internal async Task<V1.ModelInfo> DescribeAsync(ModelCommit commit, CancellationToken cancellation) =>
        AddLocalSlices(commit, (await MapAsync([commit], cancellation))[0]);

    internal async Task<List<V1.ModelInfo>> DescribeUnlistedAsync(
        SwarmSnapshot? snapshot, CancellationToken cancellation)
    {
        var unlisted = ListUnlisted(snapshot, store).ListFirstCommits();
        return [.. unlisted.Zip(await MapAsync(unlisted, cancellation), AddLocalSlices)];
    }

    /// <summary>Describes models as the network knows them: one outside the catalogue has no slices.</summary>
    internal Task<List<V1.ModelInfo>> MapAsync(IReadOnlyList<ModelCommit> commits, CancellationToken cancellation) =>
        swarm.QueryAsync(core => ModelReplyMapper.Map(core, commits), cancellation);

    /// <summary>Finds the model for a check, whose success for main would say nothing about other revisions.</summary>
    internal async Task<CatalogueEntry> FindForCheckAsync(string name, CancellationToken cancellation) =>
        FindEntry(await swarm.GetSnapshotAsync(cancellation), store, name, prefersMain: false);

    /// <summary>
    /// Finds the one catalogued model that matches a name; see <see cref="ModelReferenceResolver"/>. A command that can
    /// cause deletions clears <paramref name="prefersMain"/>, so that the user has to choose among revisions.
    /// </summary>
    public static ModelView Find(SwarmSnapshot? snapshot, string name, bool prefersMain = true)
    {
        var entries = RequireModels(snapshot).Select(m => m.Entry).ToList();
        var found = ModelReferenceResolver.Find(name, entries);
        found = prefersMain ? SelectDefault(snapshot, name, found) : SelectBest(found);
        return snapshot!.View!.Find(GetSingle(name, found, entries).ModelId)!;
    }

    /// <summary>
    /// Finds a model by name, in the catalogue or on this node. <paramref name="snapshot"/> is null if the node has no
    /// network. If several models match and <paramref name="prefersCatalogue"/> is set, catalogued models take priority
    /// over local ones, and <see cref="SelectDefault"/> decides between them.
    /// </summary>
    public static CatalogueEntry FindEntry(
        SwarmSnapshot? snapshot, NodeStore store, string name, bool prefersCatalogue = true, bool prefersMain = true)
    {
        var found = FindAll(snapshot, store, name, prefersCatalogue);
        if (prefersCatalogue) found = prefersMain ? SelectDefault(snapshot, name, found) : SelectBest(found);
        if (found is [var only]) return only;
        var entries = ListAll(snapshot, store);
        // A missing network or charter explains more than "no such model".
        if (found.IsEmpty && (snapshot is not null || entries.Count == 0)) _ = RequireModels(snapshot);
        return GetSingle(name, found, entries);
    }

    /// <summary>Narrows a name's matches to main if it has no revision, and to each commit's best entry.</summary>
    internal static ImmutableArray<CatalogueEntry> SelectDefault(
        SwarmSnapshot? snapshot, string name, ImmutableArray<CatalogueEntry> found)
    {
        if (found.Length > 1 && ModelReference.Parse(name).Revision.Length == 0)
        {
            var catalogued = (snapshot?.View?.Models ?? []).Select(model => model.Entry);
            var commits = ModelReferenceResolver.FindCommits(name, found.ListCommits());
            if (ModelReferenceResolver.SelectOnMain(commits, catalogued.ListCommits()) is [_, ..] main)
                found = CommitEntryRanking.SelectBest(main).ListEntries();
        }
        return SelectBest(found);
    }

    private static ImmutableArray<CatalogueEntry> SelectBest(ImmutableArray<CatalogueEntry> entries) =>
        CommitEntryRanking.SelectBest(entries.ListFirstCommits()).ListEntries();

    /// <summary>Returns the models that match a name, including superseded entries of a commit.</summary>
    internal static ImmutableArray<CatalogueEntry> FindAll(
        SwarmSnapshot? snapshot, NodeStore store, string name, bool prefersCatalogue = true) =>
        FindCommits(snapshot, store, name, prefersCatalogue).ListEntries();

    /// <summary>Like <see cref="FindAll"/>, but returns the commits that match.</summary>
    internal static ImmutableArray<ModelCommit> FindCommits(
        SwarmSnapshot? snapshot, NodeStore store, string name, bool prefersCatalogue = true)
    {
        var found = ModelReferenceResolver.FindCommits(name, ListAll(snapshot, store).ListCommits());
        var catalogued = found.RemoveAll(commit => snapshot?.View?.Find(commit.ModelId) is null);
        return prefersCatalogue && !catalogued.IsEmpty ? catalogued : found;
    }

    /// <summary>
    /// Finds the model that <c>withdraw</c> names. If no catalogued model matches, also searches those that only a
    /// curator has withdrawn: they are still seeded until the founder withdraws them too.
    /// </summary>
    internal RemovalTarget FindWithdrawable(SwarmCore? core, string name)
    {
        var entries = RequireModels(core?.Snapshot).Select(m => m.Entry).ToList();
        if (ModelReferenceResolver.Find(name, entries).IsEmpty)
            entries.AddRange(core!.ListRecords(record => record.Kind == RecordKind.Entry)
                .Select(RecordBodyCodec.GetModel).Distinct().Select(model => ModelListing.Find(core, model))
                .Where(listing => listing.State == ListingState.WithdrawnByCurator)
                .Select(listing => listing.Entry!));
        return ForRemoval(name, GetSingle(name, ModelReferenceResolver.Find(name, entries), entries));
    }

    /// <summary>Lists the local models that are not in the catalogue, sorted by name.</summary>
    internal static IEnumerable<CatalogueEntry> ListUnlisted(SwarmSnapshot? snapshot, NodeStore store)
    {
        var models = snapshot?.View?.Models ?? [];
        HashSet<Hash256> catalogued = new(models.Length);
        foreach (var model in models) catalogued.Add(model.Entry.ModelId);
        return store.Entries.Snapshot.Where(pair => !catalogued.Contains(pair.Key)).Select(pair => pair.Value)
            .OrderBy(entry => entry.Model, StringComparer.Ordinal).ThenBy(entry => entry.ModelId);
    }

    // Nobody vouches for the aliases of an unlisted model, so they must not divert a name from the catalogue.
    internal static List<CatalogueEntry> ListAll(SwarmSnapshot? snapshot, NodeStore store) =>
    [
        .. (snapshot?.View?.Models ?? []).Select(m => AddLocalCommits(m.Entry, store.Entries.Get(m.Entry.ModelId))),
        .. ListUnlisted(snapshot, store)
            .Select(entry => snapshot is null ? entry : RemoveAliases(entry, snapshot.View)),
    ];

    // A commit that only this node lists is found by its id alone.
    private static CatalogueEntry AddLocalCommits(CatalogueEntry catalogued, CatalogueEntry? local) =>
        local is null || local.Attachments.IsEmpty ? catalogued : catalogued.Attach(local.ListUncatalogued(catalogued)
            .Where(commit => catalogued.ListCommits().Any(listed => listed.Model == commit.Model))
            .Select(commit => commit with { Aliases = ModelAliases.None.WithoutMain() }));

    // Its branches still choose among its own commits, unless the catalogue has the name.
    private static CatalogueEntry RemoveAliases(CatalogueEntry entry, SwarmView? view)
    {
        if (entry.Attachments.IsEmpty) return entry with { Aliases = ModelAliases.None };
        var isNameTaken = view?.Models.Any(model => model.Entry.Model == entry.Model) == true;
        var own = entry.Attachments.Where(commit => commit.Model == entry.Model);
        return entry with
        {
            Aliases = isNameTaken ? ModelAliases.None : ModelAliases.Create(entry.Aliases.Refs, []),
            Attachments = [.. own.Select(commit => isNameTaken ? commit with { Aliases = ModelAliases.None } : commit)],
        };
    }

    /// <summary>Returns the only match. Otherwise throws an error that lists the matches or suggests names.</summary>
    internal static CatalogueEntry GetSingle(
        string name, ImmutableArray<CatalogueEntry> found, List<CatalogueEntry> entries)
    {
        if (found.Length == 1) return found[0];
        if (found.IsEmpty)
            throw new CommandException(
                CommandExitCode.NotFound, ErrorCode.NoSuchModel,
                $"no model '{name}' in the catalogue; " +
                $"{NameSuggestions.FormatQuestion(ModelReferenceResolver.Suggest(name, entries))}`weightswarm ls` " +
                $"lists the models{NameQuery.Suggest(name)}");
        throw ModelFileResolver.CreateAmbiguousError(name, found.ListFirstCommits());
    }

    /// <summary>Returns all catalogued models; throws if the node has no network or no network rules yet.</summary>
    internal static ImmutableArray<ModelView> RequireModels(SwarmSnapshot? snapshot)
    {
        if (snapshot is null) throw SwarmHandle.NoNetwork();
        return snapshot.View?.Models ?? throw new CommandException(
            CommandExitCode.Incomplete, ErrorCode.NoCharter,
            "this node has not received the network rules yet, so it knows no models: see `weightswarm status`, and " +
            "try again once it has connected to another node");
    }

    // The core tracks only the slices of catalogued models.
    private V1.ModelInfo AddLocalSlices(ModelCommit commit, V1.ModelInfo info)
    {
        if (info.GetState() == ModelState.Active) return info;
        info.TargetCopies = 0;
        if (table.Find(commit.ModelId) is not { } replica) return info;
        var held = replica.Held;
        (info.SlicesHeld, info.BytesHeld) = ((uint)held.Count, (ulong)held.Slices.Sum(replica.Entry.GetSliceBytes));
        info.InPlace = replica.InPlace;
        return info;
    }
}
