using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>Matches models against the owner's rules that decline by hash. Thread-safe.</summary>
public sealed class DeclinedHashMatcher(NodeStore store, ManifestFileSearcher searcher)
{
    private volatile RuleIndex _index = new(store.Declines.Load());

    /// <summary>Whether no rule declines a file by its hash.</summary>
    public bool IsEmpty => _index.IsEmpty;

    /// <summary>Returns the rules that match a model. File hashes match only if its manifest is on this node.</summary>
    public IEnumerable<StoredModelDeclineRule> Match(CatalogueEntry entry)
    {
        var index = _index;
        if (index.IsEmpty) return [];
        string[] hashes =
            [$"{entry.ModelId}", Convert.ToHexStringLower(entry.InfoHashV1.AsSpan()), .. entry.Aliases.Torrents];
        return hashes.SelectMany(hash => index.ByInfoHash[hash]).Union(index.ByManifest[$"{entry.ManifestHash}"])
            .Union(MatchFiles(index, entry.ManifestHash) ?? [])
            .Union(entry.Attachments.SelectMany(commit => MatchFiles(index, commit.ManifestHash) ?? []));
    }

    /// <summary>Whether a rule matches, or may match because the model's manifest is not on this node.</summary>
    public bool MayMatch(CatalogueEntry entry) =>
        MatchFiles(_index, entry.ManifestHash) is null || Match(entry).Any();

    /// <summary>Fetches the manifests that <see cref="Match"/> needs and lacks, for at most 15 seconds.</summary>
    public async Task FetchManifestsAsync(IEnumerable<CatalogueEntry> entries, CancellationToken cancellation)
    {
        try
        {
            await searcher.FindAllAsync(
                [.. entries.Where(entry => MatchFiles(_index, entry.ManifestHash) is null)], _ => false, cancellation);
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            // The state folder is full or faulty. A model is neither stored nor relayed without its manifest.
        }
    }

    /// <summary>Reads the rules again after a change. Calls must not overlap.</summary>
    internal void Reload() => _index = new RuleIndex(store.Declines.Load());

    /// <summary>Returns the rules that match a manifest's files; null if it is needed but not on this node.</summary>
    private StoredModelDeclineRule[]? MatchFiles(RuleIndex index, Hash256 manifest)
    {
        if (index.ByFileHash.Count == 0) return [];
        if (index.FileMatches.TryGetValue(manifest, out var known)) return known;
        if (store.Content.GetSize(manifest) is null || store.Content.Read(manifest).Bytes is not { } bytes) return null;
        return index.FileMatches[manifest] =
            [.. (Manifest.Parse(bytes).Manifest?.Files ?? []).SelectMany(file => index.ByFileHash[$"{file.Sha256}"])];
    }

    private sealed class RuleIndex(IReadOnlyList<StoredModelDeclineRule> rules)
    {
        public ILookup<string, StoredModelDeclineRule> ByInfoHash { get; } = Index(rules, hash => hash.InfoHash);
        public ILookup<string, StoredModelDeclineRule> ByManifest { get; } = Index(rules, hash => hash.Manifest);
        public ILookup<string, StoredModelDeclineRule> ByFileHash { get; } = Index(rules, hash => hash.FileHash);
        public ConcurrentDictionary<Hash256, StoredModelDeclineRule[]> FileMatches { get; } = new();
        public bool IsEmpty => ByInfoHash.Count + ByFileHash.Count == 0;

        private static ILookup<string, StoredModelDeclineRule> Index(
            IEnumerable<StoredModelDeclineRule> all, Func<DeclinedHash, string> getKey) =>
            all.Where(rule => rule.Hash is { } hash && getKey(hash).Length > 0).ToLookup(rule => getKey(rule.Hash!));
    }
}
