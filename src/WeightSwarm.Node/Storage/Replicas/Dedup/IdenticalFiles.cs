using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Dedup;

/// <summary>
/// Files that several models have alike, as revisions and re-uploads do. Within a donation they are one file with a
/// name in each model's folder (hard links); the disk alone knows which, so no crash and no backup gets it wrong.
/// <para>
/// No model harms another by it, since a file gets a second name only when it is whole and right, and then: no hole is
/// made in it; a slice in it is read before it is fetched, so that only bad pieces are written; and a piece that is
/// found bad is doubted in every model.
/// </para>
/// </summary>
internal sealed class IdenticalFiles(CustodyTable table)
{
    /// <summary>
    /// The absolute paths of the files that are held whole in a donation, by the SHA-256 that their curators name, in
    /// hex. May be called from any thread.
    /// </summary>
    public ILookup<string, string> HeldIn(Guid donation) =>
        In(donation).Where(file => file.IsHeld).ToLookup(file => file.Listed.Sha256.ToString(), file => file.Path);

    /// <summary>The donations that hold at least half of a model's bytes already, as files of others.</summary>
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

    /// <summary>For each of some files of one model, the identical ones in its donation, itself among them.</summary>
    internal IReadOnlyList<(DonatedFile File, IReadOnlyList<DonatedFile> Alike)> Like(IEnumerable<DonatedFile> files)
    {
        var own = files.ToList();
        if (own.Count == 0) return [];
        var keys = own.Select(KeyOf).ToHashSet();
        var alike = In(own[0].Custody.Donation).Where(file => keys.Contains(KeyOf(file))).ToLookup(KeyOf);
        return [.. own.Select(file => (file, (IReadOnlyList<DonatedFile>)[.. alike[KeyOf(file)]]))];
    }

    /// <summary>The other names that a file has in the models of its donation.</summary>
    internal IReadOnlyList<DonatedFile> OtherNamesOf(DonatedFile file) => file.Look() is not { Links: > 1 } own ? []
        : [.. Like([file])[0].Alike.Where(other => other != file && other.Look()?.Inode == own.Inode)];

    /// <summary>
    /// Before a slice is fetched: those of its files that are held whole under another name get theirs. Where the
    /// volume has no hard links nothing happens, and they are fetched.
    /// </summary>
    /// <returns>Whether the slice lies in a file with several names, and so has to be read first.</returns>
    internal bool Link(ModelCustody custody, int slice)
    {
        // Of a fetch that goes on, or has just ended, bytes may still be written that nobody has verified.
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

    // The root is verified with every piece; the SHA-256 is only a curator's word.
    private static (Hash256 Root, long Bytes) KeyOf(DonatedFile file) => (file.Layout.PiecesRoot, file.Layout.Bytes);
}
