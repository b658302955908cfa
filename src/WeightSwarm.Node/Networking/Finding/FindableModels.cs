using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Networking.Finding;

/// <summary>
/// The one place that decides what strangers learn by name, from the DHT or by asking this node. Thread-safe.
/// </summary>
public sealed class FindableModels(
    FindableSetting setting, SwarmHandle swarm, DeclinedHashMatcher declined, WorkPauseGate gate,
    MonthlyTrafficCounter monthly, FinderGateway gateway)
{
    private volatile NameIndex _index = new([]);

    /// <summary>Whether strangers are served at present.</summary>
    internal bool IsOpen => setting.IsOn && !gate.IsPaused && !monthly.GetUsage().IsOutsiderShareUsed;

    /// <summary>Lists the lower-case names to announce, by model; none if no searcher could connect.</summary>
    internal ILookup<Hash256, string> ListNames(SwarmSnapshot? snapshot)
    {
        var isPassedOn = SelectForAnnouncing(snapshot);
        return GetIndex(snapshot is { IsBehindNat: true } ? null : snapshot).ByName
            .SelectMany(named => named, (named, entry) => (named.Key, entry))
            .Where(one => IsOffered(snapshot!, one.entry, isPassedOn))
            .ToLookup(one => one.entry.ModelId, one => one.Key);
    }

    /// <summary>Makes the final check of a name from <see cref="ListNames"/>.</summary>
    internal async Task<bool> MayAnnounceAsync(string name, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        return (await ListServedAsync(snapshot, name, SelectForAnnouncing(snapshot), cancellation)).Count > 0;
    }

    /// <summary>Returns what may be disclosed of a name's entries. An empty commit is any.</summary>
    internal async Task<List<CatalogueEntry>> FindAsync(V1.FinderQuery query, CancellationToken cancellation)
    {
        var (snapshot, commit) = (await swarm.GetSnapshotAsync(cancellation), query.Commit);
        bool IsOnline(ModelView model) =>
            ModelSourceFinder.GetSlicesWithoutSource(snapshot, model.Entry.ModelId).IsEmpty;
        Predicate<ModelView>? isPassedOn = gateway.IsOn ? IsOnline : null;
        var served = await ListServedAsync(snapshot, query.Name, isPassedOn, cancellation);
        // The newest commits, or the fullest copies of one.
        var ordered = served.OrderByDescending(
            entry => commit.Length == 0 ? snapshot!.View!.Find(entry.ModelId)!.AddedMs : entry.Bytes);
        return
        [
            .. ordered.Select(entry => Disclose(entry, commit))
                .Where(entry => HasCommit(entry.Revision, commit) || !entry.Attachments.IsEmpty)
                .Take(FinderProtocol.MaxEntries),
        ];
    }

    /// <summary>Decides whether this node discloses a commit of a catalogued entry, or why not.</summary>
    internal Findability Evaluate(SwarmSnapshot snapshot, ModelCommit commit)
    {
        if (snapshot.View is not { Policy.IsPrivate: false }) return Findability.PrivateNetwork;
        var recorded = commit.GetFindability();
        if (recorded != Findability.Findable) return recorded;
        if (!HasArrived(snapshot, commit.Entry)) return Findability.Arriving;
        if (!setting.IsOn) return Findability.NodeNotFindable;
        if (IsDeclined(snapshot, commit.Entry)) return Findability.Declined;
        if (!IsOffered(snapshot, commit.Entry, SelectForAnnouncing(snapshot))) return Findability.NotHeld;
        return IsOpen ? Findability.Findable : Findability.Paused;
    }

    /// <summary>Keeps only what a download needs, and the public attached commits that were asked for.</summary>
    internal static CatalogueEntry Disclose(CatalogueEntry entry, string commit) => new()
    {
        ModelId = entry.ModelId,
        Model = entry.Model,
        Revision = entry.Revision,
        Aliases = ModelAliases.Create(entry.Aliases.Refs, []),
        InfoHashV1 = entry.InfoHashV1,
        ManifestHash = entry.ManifestHash,
        MetainfoHash = entry.MetainfoHash,
        MetainfoBytes = entry.MetainfoBytes,
        ProofHash = entry.ProofHash,
        PieceLength = entry.PieceLength,
        Pieces = entry.Pieces,
        PiecesPerSlice = entry.PiecesPerSlice,
        SliceLeaves = entry.SliceLeaves,
        Bytes = entry.Bytes,
        Files = entry.Files,
        Licence = entry.Licence,
        WeightMetadata = entry.WeightMetadata,
        Attachments =
        [
            .. entry.Attachments.Where(
                one => HasCommit(one.Revision, commit) && new ModelCommit(entry, one).IsProvedPublic()),
        ],
    };

    private static bool HasCommit(string revision, string commit) =>
        commit.Length == 0 || GitCommitProofVerifier.GetCommitId(revision) == commit;

    private static bool IsPublic(ModelCommit commit) => commit.GetFindability() == Findability.Findable;

    // An announcement outlasts a holder's night, so that the model is found as soon as the holder is back.
    private Predicate<ModelView>? SelectForAnnouncing(SwarmSnapshot? snapshot)
    {
        if (!gateway.IsOn || snapshot?.GetReachability(snapshot.Now) is not { } reach) return null;
        return new OutsiderReach(reach).IsComplete;
    }

    private async Task<List<CatalogueEntry>> ListServedAsync(
        SwarmSnapshot? snapshot, string name, Predicate<ModelView>? isPassedOn, CancellationToken cancellation)
    {
        var offered = GetIndex(snapshot).ByName[name.ToLowerInvariant()]
            .Where(entry => IsOffered(snapshot!, entry, isPassedOn)).ToList();
        // A rule for a file's hash can only be checked against the manifest, which a gateway may lack.
        if (offered.Exists(declined.MayMatch)) await declined.FetchManifestsAsync(offered, cancellation);
        return offered.FindAll(entry => !declined.MayMatch(entry));
    }

    /// <summary><paramref name="isPassedOn"/> selects other members' models; it is null without a gateway.</summary>
    private bool IsOffered(SwarmSnapshot snapshot, CatalogueEntry entry, Predicate<ModelView>? isPassedOn)
    {
        if (IsDeclined(snapshot, entry) || !HasArrived(snapshot, entry)) return false;
        if (snapshot.Held.GetValueOrDefault(entry.ModelId) is { Count: > 0 }) return true;
        return isPassedOn is not null && snapshot.View?.Find(entry.ModelId) is { } model && isPassedOn(model);
    }

    private static bool HasArrived(SwarmSnapshot snapshot, CatalogueEntry entry) =>
        snapshot.View?.Find(entry.ModelId) is not { } model || ModelArrival.Find(model) is null;

    private bool IsDeclined(SwarmSnapshot snapshot, CatalogueEntry entry) =>
        snapshot.Declines.FindMatchingRule(entry) is not null || declined.Match(entry).Any();

    // A view has no proposed or withdrawn models.
    private NameIndex GetIndex(SwarmSnapshot? snapshot)
    {
        if (!IsOpen || snapshot?.View is not { Policy.IsPrivate: false } view) return new([]);
        var (index, entries) = (_index, view.Models.Select(model => model.Entry));
        return entries.SequenceEqual(index.Entries) ? index : _index = new NameIndex([.. entries]);
    }

    private sealed record NameIndex(ImmutableArray<CatalogueEntry> Entries)
    {
        public ILookup<string, CatalogueEntry> ByName { get; } = Entries.Where(entry => IsPublic(entry.FirstCommit))
            .SelectMany(GetNames, (entry, name) => (entry, name)).ToLookup(one => one.name, one => one.entry);

        // Code that pins a commit keeps using the name from before a rename.
        private static IEnumerable<string> GetNames(CatalogueEntry entry) => entry.ListCommits().Where(IsPublic)
            .Select(commit => commit.Model).Concat(entry.Aliases.Names)
            .Select(name => DatasetName.ToRepository(name, entry.Source).ToLowerInvariant()).Distinct();
    }
}
