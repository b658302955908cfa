using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Provenance;
using WeightSwarm.Core.Replication.OriginChecks;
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
    MonthlyTrafficCounter monthly)
{
    private volatile NameIndex _index = new([]);

    /// <summary>Whether strangers are served at present.</summary>
    internal bool IsOpen => setting.IsOn && !gate.IsPaused && !monthly.GetUsage().IsOutsiderShareUsed;

    /// <summary>Lists the lower-case names to announce, by model.</summary>
    internal ILookup<Hash256, string> ListNames(SwarmSnapshot? snapshot) => GetIndex(snapshot).ByName
        .SelectMany(named => named.Where(entry => IsServed(snapshot!, entry)), (named, entry) => (named.Key, entry))
        .ToLookup(one => one.entry.ModelId, one => one.Key);

    /// <summary>Returns what may be disclosed of a name's entries. An empty <paramref name="commit"/> is any.</summary>
    internal async Task<List<CatalogueEntry>> FindAsync(string name, string commit, CancellationToken cancellation)
    {
        var snapshot = await swarm.GetSnapshotAsync(cancellation);
        var served = GetIndex(snapshot).ByName[name.ToLowerInvariant()].Where(entry => IsServed(snapshot!, entry));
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
            [.. entry.Attachments.Where(one => HasCommit(one.Revision, commit) && IsPublic(new(entry, one)))],
    };

    private static bool HasCommit(string revision, string commit) =>
        commit.Length == 0 || GitCommitProofVerifier.GetCommitId(revision) == commit;

    private static bool IsPublic(ModelCommit commit) => commit.ProofHash is not null && commit.IsKnownPublic();

    private bool IsServed(SwarmSnapshot snapshot, CatalogueEntry entry) =>
        snapshot.Held.GetValueOrDefault(entry.ModelId) is { Count: > 0 }
        && snapshot.Declines.FindMatchingRule(entry) is null && !declined.MayMatch(entry);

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
