using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Finds files that are identical across models, such as revisions and re-uploads. Within a donation they are stored
/// once, as hard links. The links are recorded only in the file system, so no crash or restored backup can make that
/// record wrong. <para> Sharing is safe because a file is linked only when complete and verified. After that, no holes
/// are punched in it, its slices are scanned before fetching so that only corrupt pieces are written, and a corrupt
/// piece becomes suspect in every model. </para>
/// </summary>
internal sealed class IdenticalFiles(CustodyTable table)
{
    /// <summary>
    /// Returns the absolute paths of a donation's fully held files, keyed by the hex SHA-256 from their manifests.
    /// Thread-safe.
    /// </summary>
    public ILookup<string, string> HeldIn(Guid donation) =>
        In(donation).Where(file => file.IsHeld).ToLookup(file => file.Listed.Sha256.ToString(), file => file.Path);

    /// <summary>
    /// Returns the donations that already hold at least half of a model's bytes in other models' files.
    /// </summary>
    internal IReadOnlyCollection<Guid> DonationsFor(ModelContent content)
    {
        var roots = content.Metainfo.Files.Select(file => file.PiecesRoot).ToHashSet();
        return
        [
            .. table.Models.Values.SelectMany(DonatedFile.Of)
                .Where(file => roots.Contains(file.Layout.PiecesRoot) && file.IsHeld)
                .GroupBy(file => file.Custody.Donation!.Value, file => KeyOf(file))
                .Where(files => 2 * files.Distinct().Sum(file => file.Bytes) >= content.Entry.Bytes)
                .Select(files => files.Key),
        ];
    }

    /// <summary>
    /// Returns, for each given file of one model, the identical files in its donation, including itself.
    /// </summary>
    internal IReadOnlyList<(DonatedFile File, IReadOnlyList<DonatedFile> Alike)> Like(IEnumerable<DonatedFile> files)
    {
        var own = files.ToList();
        if (own.Count == 0) return [];
        var keys = own.Select(KeyOf).ToHashSet();
        var alike = In(own[0].Custody.Donation).Where(file => keys.Contains(KeyOf(file))).ToLookup(KeyOf);
        return [.. own.Select(file => (file, (IReadOnlyList<DonatedFile>)[.. alike[KeyOf(file)]]))];
    }

    /// <summary>Returns a file's other hard links among the models of its donation.</summary>
    internal IReadOnlyList<DonatedFile> OtherNamesOf(DonatedFile file) => file.Look() is not { Links: > 1 } own ? []
        : [.. Like([file])[0].Alike.Where(other => other != file && other.Look()?.Inode == own.Inode)];

    /// <summary>
    /// Before a slice is fetched, hard-links any of its files that are already fully held under another path. On a
    /// volume without hard links this does nothing, and the files are fetched.
    /// </summary>
    /// <returns>Whether the slice overlaps a hard-linked file, and so must be scanned first.</returns>
    internal bool Link(ModelCustody custody, int slice)
    {
        // A running or just-finished fetch may still write unverified bytes.
        var untouched = DonatedFile.OfSlice(custody, slice).Where(file => file.Look() is null
            && file.Slices.All(s => custody[s] == SliceState.Missing && !custody.Begun.Contains(s)));
        foreach (var (file, alike) in Like(untouched))
            if (alike.Where(other => other.IsHeld).Select(other => other.Path).FirstOrDefault() is { } held)
                HardLink.TryMake(held, file.Path, file.Layout.Bytes);
        return DonatedFile.OfSlice(custody, slice).Any(file => file.Look() is { Links: > 1 });
    }

    /// <summary>Once a model has the last hard link to a file, the slices that it does not hold can be freed.</summary>
    internal static void NoteUnlinked(IEnumerable<DonatedFile> others)
    {
        foreach (var last in others.Where(other => other.Look() is { Links: 1 }))
            last.Custody.LeftByOthers.UnionWith(last.Slices.Except(last.Custody.NotMissing.Slices));
    }

    private IEnumerable<DonatedFile> In(Guid? donation) =>
        table.Models.Values.Where(custody => custody.Donation == donation).SelectMany(DonatedFile.Of);

    // The root is verified with every piece, whereas the SHA-256 is only the curator's assertion.
    private static (Hash256 Root, long Bytes) KeyOf(DonatedFile file) => (file.Layout.PiecesRoot, file.Layout.Bytes);
}
