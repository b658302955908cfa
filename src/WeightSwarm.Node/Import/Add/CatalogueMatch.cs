using System.Collections.Immutable;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Node.Import.Add.Hashing;
using WeightSwarm.Node.Import.Add.Scanning;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Import.Add;

/// <summary>Entries that a folder may be, before any of its bytes is read.</summary>
/// <param name="Named">Active ones of the name (and the revision) that was given.</param>
/// <param name="Alike">Those of any name with as many files and bytes.</param>
internal sealed record Candidates(ImmutableArray<Entry> Named, ImmutableArray<Entry> Alike);

/// <summary>Finds out which model of the catalogue an owner's folder is, and in what it differs from one.</summary>
internal sealed class CatalogueMatch(SwarmInbox inbox, NodeStore store, ModelContents contents)
{
    // Each may have to be asked of other nodes.
    private const int MaxCompared = 8;

    /// <summary>What the folder may be, by its name and its size.</summary>
    public Task<Candidates> CandidatesAsync(
        ModelName? name, string revision, FolderScanResult scan, CancellationToken cancellation) => inbox.AskAsync(
        core =>
        {
            var entries = Entries(core).ToList();
            return new Candidates(
                [.. entries.Where(e => e.Active && e.Model == name?.ToString()
                    && (revision.Length == 0 || e.Revision == revision))],
                [.. entries.Where(e => e.Bytes == scan.Bytes && e.Files == scan.Files.Length)]);
        },
        cancellation);

    /// <summary>
    /// Drops the named entries that are other selections from the same commit: they lack a file of the folder, and
    /// agree with it on the rest. The folder is then no damaged copy of them, and may be added beside them.
    /// </summary>
    public async Task<Candidates> ExceptSelectionsAsync(
        Candidates candidates, FolderScanResult scan, CancellationToken cancellation)
    {
        var named = candidates.Named;
        foreach (var entry in candidates.Named.Where(entry => entry.Extent != Extent.Commit).Take(MaxCompared))
        {
            if (await ContentAsync(entry, cancellation) is not ({ } content, _)) continue;
            var sizes = content.Manifest.Files.ToDictionary(file => file.Path, file => file.Bytes);
            if (scan.Files.Any(file => !sizes.ContainsKey(file.Path))
                && scan.Files.All(file => sizes.GetValueOrDefault(file.Path, file.Bytes) == file.Bytes))
                named = named.Remove(entry);
        }
        return candidates with { Named = named };
    }

    /// <summary>
    /// The entry of a folder that this node serves whole, when every file still is what was hashed, with what is served
    /// of the folder; else null. Files that are left out today may have been catalogued earlier.
    /// </summary>
    public async Task<(Entry Entry, FolderScanResult Scan)?> ServedAsync(
        FolderScanResult scan, CancellationToken cancellation)
    {
        ImmutableArray<FileInPlace> files = [.. scan.Files.Select(file => file.InPlace)];
        ImmutableArray<FileInPlace> all = [.. files, .. scan.Spare.Select(file => file.InPlace)];
        var local = store.Models.List().FirstOrDefault(m => m.InPlace &&
            m.Files.Length <= all.Length && m.Files.ToHashSet() is var served &&
            served.IsSupersetOf(files) && served.IsSubsetOf(all) && ModelSource.Resolve(m.Key.Folder) == scan.Root);
        if (local is null) return null;
        var entry = await inbox.AskAsync(
            core => Entries(core).FirstOrDefault(e => e.ModelId == local.Key.Model) is { } entry
                && local.Verified.Count == entry.Slices
                && core!.Held.GetValueOrDefault(entry.ModelId)?.Count == entry.Slices ? entry : null,
            cancellation);
        return entry is null ? null : (entry, scan.Of(local.Files.Select(file => file.Path).ToHashSet()));
    }

    /// <summary>
    /// The folder with those of its spare files that a catalogued model has, by names and sizes; null when no model was
    /// catalogued with such.
    /// </summary>
    public async Task<FolderScanResult?> WithSpareAsync(
        ModelName name, FolderScanResult scan, CancellationToken cancellation)
    {
        if (scan.Spare.IsEmpty) return null;
        var sizes = scan.Files.Concat(scan.Spare).ToDictionary(f => f.Path, f => f.Bytes, StringComparer.Ordinal);
        var maxBytes = sizes.Values.Sum();
        var entries = await inbox.AskAsync(
            core => Entries(core).Where(e => e.Files > scan.Files.Length && e.Files <= sizes.Count &&
                e.Bytes >= scan.Bytes && e.Bytes <= maxBytes).ToList(), cancellation);
        foreach (var entry in entries.OrderByDescending(e => e.Model == name.ToString()).Take(MaxCompared))
        {
            var (content, _) = await ContentAsync(entry, cancellation);
            if (content is null || !content.Manifest.Files.All(f => sizes.GetValueOrDefault(f.Path, -1) == f.Bytes))
                continue;
            var paths = content.Manifest.Files.Select(f => f.Path).ToHashSet();
            if (scan.Files.All(file => paths.Contains(file.Path))) return scan.Of(paths);
        }
        return null;
    }

    /// <summary>The entry of these files: the same layout under the same name, or the same files otherwise.</summary>
    public Task<Entry?> ExactAsync(HashedModel model, CancellationToken cancellation) => inbox.AskAsync(
        core => Entries(core).FirstOrDefault(
            e => e.ModelId == model.Metainfo.InfoHashV2 || e.ManifestHash == model.Manifest.Hash), cancellation);

    /// <summary>An entry's manifest and .torrent, from this node or from a holder.</summary>
    public async Task<(ModelContent? Content, string Problem)> ContentAsync(
        Entry entry, CancellationToken cancellation)
    {
        IReadOnlyList<NodeId> holders =
            await inbox.AskAsync(core => SourcePeers.Holders(core, entry.ModelId), cancellation);
        return await contents.GetAsync(entry, holders, cancellation);
    }

    /// <summary>
    /// In what the files differ from the nearest of some entries: "org/model@r1: 'a.bin' is missing"; null when no
    /// manifest can be had to compare with.
    /// </summary>
    /// <param name="entries">Of one name.</param>
    /// <param name="differences">Of one manifest.</param>
    /// <param name="cancellation">Ends the fetching of manifests.</param>
    public async Task<string?> NearestAsync(
        ImmutableArray<Entry> entries, Func<Manifest, IReadOnlyList<string>> differences,
        CancellationToken cancellation)
    {
        (Entry Entry, IReadOnlyList<string> Differences)? nearest = null;
        foreach (var entry in entries)
        {
            var (content, _) = await ContentAsync(entry, cancellation);
            if (content is null) continue;
            var found = differences(content.Manifest);
            if (nearest is null || found.Count < nearest.Value.Differences.Count) nearest = (entry, found);
        }
        return nearest is { } one
            ? $"{one.Entry.Model}@{one.Entry.Revision}: {FolderDifference.Text(one.Differences)}"
            : null;
    }

    /// <summary>Why a folder that is to join the holders of a model cannot.</summary>
    public async Task<ControlException> RefusalAsync(
        AddOrder order, string cardProblem, ImmutableArray<Entry> named,
        Func<Manifest, IReadOnlyList<string>> differences, CancellationToken cancellation)
    {
        if (named.IsEmpty) return NoLicence(order.Name, cardProblem);
        var difference = await NearestAsync(named, differences, cancellation)
            ?? $"{order.Name}, whose list of files no reachable node has";
        return new ControlException(
            ControlExit.VerificationFailed, "differs",
            $"'{order.Path}' is not the catalogued {difference}; put that right to join its holders "
                + "(or name another --revision, and its --licence, to have it added as that)");
    }

    /// <summary>Nothing says under which licence a new model may be passed on.</summary>
    public static ControlException NoLicence(string name, string cardProblem) => new(
        ControlExit.Usage, "no-licence",
        $"{name} is not catalogued yet: name the licence to add it, such as --licence Apache-2.0"
            + (cardProblem.Length == 0 ? "" : $"; its model card does not help: {cardProblem}"));

    private static IEnumerable<Entry> Entries(SwarmCore? core) => core?.View?.Models.Select(m => m.Entry) ?? [];
}
