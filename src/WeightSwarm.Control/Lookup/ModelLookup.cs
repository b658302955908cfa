using WeightSwarm.Control.Replies;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control.Lookup;

/// <summary>Finds the model that a command names, in the catalogue or on this node, and describes it.</summary>
public sealed class ModelLookup(
    SwarmHandle swarm, NodeStore store, IReadOnlyReplicaTable table, ModelContentProvider contents,
    ServedModelLibrary library, DaemonOptions options)
{
    /// <summary>Resolves a name in the catalogue or, if nothing there fits, among this node's other models.</summary>
    /// <exception cref="CommandException">There is no such model or revision.</exception>
    internal async Task<ResolvedName> FindAsync(
        string text, CancellationToken cancellation, params ImmutableArray<FileGlob> globs)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        return await RequireAsync(text, snapshot, ListPreferred(snapshot, text), cancellation, globs);
    }

    /// <summary>Like <see cref="FindAsync"/>, but only in the catalogue.</summary>
    public async Task<ResolvedName> FindCataloguedAsync(string text, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var models = FindById(snapshot, text) is { } identified ? [identified] : RequireModels(snapshot);
        try
        {
            return await RequireAsync(text, snapshot, [.. models.Select(model => model.Entry)], cancellation);
        }
        catch (CommandException e) when (e.Code == ErrorCode.NoSuchModel)
        {
            var local = ModelReferenceResolver.Resolve(text, new(ListUnlisted(snapshot, store).ListCommits())).Matches;
            if ((await MapAsync(local, cancellation)).Find(UncataloguedModelMessages.IsRefused) is not { } refused)
                throw;
            throw new CommandException(e, UncataloguedModelMessages.FormatRefusal(refused));
        }
    }

    /// <summary>Like <see cref="FindAsync"/>, but returns the entries that the name covers.</summary>
    public async Task<ImmutableArray<CatalogueEntry>> FindEntriesAsync(string text, CancellationToken cancellation) =>
        (await FindQuicklyAsync(text, cancellation)).RequireEntries();

    /// <summary>Like <see cref="FindAsync"/>, but reads no file lists if the model has only one entry.</summary>
    internal async Task<ResolvedName> FindQuicklyAsync(string text, CancellationToken cancellation)
    {
        // `health` must not wait needlessly for holders that may be failing.
        var name = ModelReferenceResolver.Resolve(
            text, new(ListCandidates(await swarm.GetSnapshotAsync(cancellation), text).ListCommits()));
        var hasOneEntry = name.Revisions.SelectMany(one => one.Entries).ListEntries().Length == 1;
        var isDecided = hasOneEntry && name.Commit is not null && !name.MatchesByFiles;
        return isDecided ? name : await FindAsync(text, cancellation);
    }

    /// <summary>Finds the catalogued or local model that <c>unshare</c> names.</summary>
    internal async Task<DeletionTarget> FindRemovableAsync(string text, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        return new(await RequireAsync(text, snapshot, ListAll(snapshot, store), cancellation), store.Entries.Get);
    }

    /// <summary>Returns the ids, in hex, of all catalogued and local models that match a search.</summary>
    public async Task<IReadOnlySet<string>> SearchAsync(string text, CancellationToken cancellation)
    {
        var result = await SearchAsync(text, ListAll(await swarm.GetSnapshotAsync(cancellation), store), cancellation);
        return result.Best.Concat(result.Others).Select(entry => entry.ModelId.ToString()).ToHashSet();
    }

    /// <summary>Searches the given entries. Reads their file lists if the text names a quantisation or file.</summary>
    internal async Task<CatalogueSearchResult> SearchAsync(
        string text, IReadOnlyCollection<CatalogueEntry> entries, CancellationToken cancellation)
    {
        var name = await contents.MatchAsync(text, new(entries.ListCommits()), cancellation);
        return CatalogueFuzzySearch.Find(text, entries, name.Matches.ListEntries());
    }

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
            .Select(m => ModelReplyMapper.MapCatalogued(snapshot!, m.Entry.GetLatestCommit()));
        var models = catalogued.Concat(unlisted).OrderBy(m => m.Name, StringComparer.Ordinal);
        return new V1.ListReply { Models = { models } };
    }

    internal async Task<V1.ModelInfo> DescribeAsync(ModelCommit commit, CancellationToken cancellation) =>
        AddLocalSlices(commit, (await MapAsync([commit], cancellation))[0]);

    internal async Task<List<V1.ModelInfo>> DescribeUnlistedAsync(
        SwarmSnapshot? snapshot, CancellationToken cancellation)
    {
        var unlisted = ListUnlisted(snapshot, store).ListLatestCommits();
        return [.. unlisted.Zip(await MapAsync(unlisted, cancellation), AddLocalSlices)];
    }

    /// <summary>Describes models as the network knows them: one outside the catalogue has no slices.</summary>
    internal async Task<List<V1.ModelInfo>> MapAsync(IReadOnlyList<ModelCommit> commits, CancellationToken cancellation)
    {
        var models = await swarm.QueryAsync(core => ModelReplyMapper.Map(core, commits), cancellation);
        var unlisted = models.FindAll(model => model.GetState() is ModelState.Proposed or ModelState.Local);
        if (unlisted.Count == 0) return models;
        var refusals = await ListRefusalsAsync(cancellation);
        foreach (var model in unlisted) model.Refusal = refusals[model.InfoHashV2].FirstOrDefault("");
        return models;
    }

    // The offer queue learns of a refusal later than the core, and keeps it after the records have expired.
    private async Task<ILookup<string, string>> ListRefusalsAsync(CancellationToken cancellation)
    {
        var proposals = await swarm.QueryAsync(
            core => core?.Proposals.Where(one => one.Proposer == core.Self).ToList() ?? [], cancellation);
        return proposals.Select(one => (one.Entry, one.RejectionReason))
            .Concat(store.Offers.List().Select(one => (one.Entry, one.RejectionReason)))
            .Where(one => one.RejectionReason is not null)
            .ToLookup(one => $"{one.Entry.ModelId}", one => PlainText.Sanitise(one.RejectionReason!));
    }

    /// <summary>
    /// Finds the model that <c>withdraw</c> names. If no catalogued model matches, also searches those that only a
    /// curator has withdrawn: they are still seeded until the founder withdraws them too.
    /// </summary>
    internal async Task<DeletionTarget> FindWithdrawableAsync(string text, CancellationToken cancellation)
    {
        var entries = await ListCataloguedAsync(cancellation);
        if ((await contents.MatchAsync(text, new(entries.ListCommits()), cancellation)).Matches.IsEmpty)
            entries.AddRange(await swarm.QueryNetworkAsync(ListWithdrawnByCurator, cancellation));
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        return new(await RequireAsync(text, snapshot, entries, cancellation), store.Entries.Get, new(entries));

        static List<CatalogueEntry> ListWithdrawnByCurator(SwarmCore core) =>
            [.. core.ListRecords(record => record.Kind == RecordKind.Entry)
                .Select(RecordBodyCodec.GetModel).Distinct().Select(model => ModelListing.Find(core, model))
                .Where(listing => listing.State == ListingState.WithdrawnByCurator).Select(listing => listing.Entry!)];
    }

    /// <summary>Whether the network lists a commit. This node may keep others of a catalogued model.</summary>
    internal static bool IsCatalogued(ModelCommit commit, SwarmView? view) =>
        view?.Find(commit.ModelId)?.Entry.FindCommit(commit.Model, commit.Revision) is not null;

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

    /// <summary>Returns the catalogued model whose full id a name has. No other model can fit that name.</summary>
    private static ModelView? FindById(SwarmSnapshot? snapshot, string text) =>
        Hash256.TryParseHex(ModelReference.Parse(text).Name, out var id) ? snapshot?.View?.Find(id) : null;

    /// <summary>Lists the catalogued and local models that might fit a name.</summary>
    private List<CatalogueEntry> ListCandidates(SwarmSnapshot? snapshot, string text) =>
        FindById(snapshot, text) is { Entry: var entry }
            ? [AddLocalCommits(entry, store.Entries.Get(entry.ModelId))] : ListAll(snapshot, store);

    /// <summary>Lists the catalogued models if one of them fits the name, and otherwise the local ones too.</summary>
    private List<CatalogueEntry> ListPreferred(SwarmSnapshot? snapshot, string text)
    {
        bool IsListed(CatalogueEntry entry) => snapshot?.View?.Find(entry.ModelId) is not null;
        var entries = ListCandidates(snapshot, text);
        var scope = new NameScope(entries.ListCommits());
        var name = ModelReferenceResolver.Resolve(text, scope);
        // A quantisation can be matched only with file lists, which are not read here.
        if (name.Tag.Length > 0)
            name = ModelReferenceResolver.Resolve(ModelReference.Parse(text).SplitTag().Reference.Format(), scope);
        return name.Matches.ListEntries().Any(IsListed) ? entries.FindAll(IsListed) : entries;
    }

    /// <summary>Resolves a name among the given entries, reading their file lists if it must.</summary>
    private async Task<ResolvedName> RequireAsync(
        string text, SwarmSnapshot? snapshot, List<CatalogueEntry> entries, CancellationToken cancellation,
        params ImmutableArray<FileGlob> globs)
    {
        var scope = new NameScope(entries.ListCommits())
        {
            GetAddedMs = entry => snapshot?.View?.Find(entry.ModelId)?.AddedMs ?? 0,
            IsStored = entry => store.Entries.Get(entry.ModelId) is not null,
        };
        // An entry whose proof contradicts the revision that it claims must not answer for that revision.
        if (ModelReferenceResolver.Resolve(text, scope).Revision is { Entries: var claims })
        {
            var untrue = claims.RemoveRange(await library.RemoveFalseClaimsAsync(claims, cancellation));
            return await contents.ResolveAsync(text, scope with { FalseClaims = untrue }, cancellation, globs);
        }
        // A missing network or charter explains more than "no such model".
        var hint = SuggestSearch(text);
        if (snapshot is not null || entries.Count == 0) _ = RequireModels(snapshot, hint);
        throw CreateNotFoundError(text, entries, hint);
    }

    /// <summary>Returns a model that was found in the catalogue; throws if it has left it since.</summary>
    public static ModelView RequireView(SwarmSnapshot? snapshot, CatalogueEntry entry) =>
        snapshot?.View?.Find(entry.ModelId) ?? throw CreateNotFoundError(entry.Model, [], hint: "");

    /// <summary>Returns the end of an error about a missing model; empty if a search by name cannot succeed.</summary>
    internal string SuggestSearch(string text)
    {
        var name = ModelReference.Parse(text).SplitTag().Reference.Name;
        var isInternal = OriginUrl.Parse(text, out _) is { } url && !PublicCommits.IsPublicHost(url.Host);
        var isHopeless = options.IsLoopbackOnly || isInternal || store.Values.GatedRepository(name).Get();
        return isHopeless ? "" : NameQuery.Suggest(text);
    }

    private static CommandException CreateNotFoundError(string text, List<CatalogueEntry> entries, string hint) => new(
        ErrorCode.NoSuchModel,
        $"no model '{text}' in the catalogue; {NameSuggestions.FormatQuestion(ModelNameHints.Suggest(text, entries))}" +
        $"`weightswarm ls` lists the models{hint}");

    /// <summary>Returns all catalogued models; throws if the node has no network or no network rules yet.</summary>
    internal static ImmutableArray<ModelView> RequireModels(SwarmSnapshot? snapshot, string hint = "")
    {
        if (snapshot is null) throw SwarmHandle.NoNetwork(hint);
        return snapshot.View?.Models ?? throw new CommandException(
            ErrorCode.NoCharter,
            "this node has not received the network rules yet, so it knows no models: see `weightswarm status`, and " +
            $"try again once it has connected to another node{hint}");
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
