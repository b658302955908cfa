using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>A file of a model in a donation that may be stored once with identical ones; it need not be here.</summary>
/// <param name="Custody">The model.</param>
/// <param name="Index">In the torrent's order, which is the manifest's.</param>
internal readonly record struct DonatedFile(ModelCustody Custody, int Index)
{
    /// <summary>Smaller files stay apart: one licence text would tie hundreds of models to one block.</summary>
    public const long MinBytes = 64 << 10;

    /// <summary>Its size, pieces and pieces root. Files with one size and root have the same bytes.</summary>
    public MetainfoFile Layout => Custody.Content.Metainfo.Files[Index];

    /// <summary>What the model's curator says of it.</summary>
    public ManifestFile Listed => Custody.Content.Manifest.Files[Index];

    /// <summary>Absolute.</summary>
    public string Path => System.IO.Path.Combine(Custody.SaveFolder, Custody.Content.Metainfo.Name, Layout.Path);

    /// <summary>The slices that it is a part of.</summary>
    public IEnumerable<int> Slices => SlicesOf(0, Layout.Bytes);

    /// <summary>Whether every byte of it is vouched for; may be asked from any thread.</summary>
    public bool IsHeld => Slices.All(Custody.Held.Contains);

    /// <summary>Those of a model. None of an owner's own, which are never changed, and none that are cut.</summary>
    public static IEnumerable<DonatedFile> Of(ModelCustody custody) =>
        custody.InPlace || custody.DiskFiles.SlicePieces > 0 ? [] : Enumerable
            .Range(0, custody.Content.Metainfo.Files.Length).Select(index => new DonatedFile(custody, index))
            .Where(file => file.Layout.Bytes >= MinBytes);

    /// <summary>Those that a slice lies in.</summary>
    public static IEnumerable<DonatedFile> OfSlice(ModelCustody custody, int slice) =>
        Of(custody).Where(file => file.Slices.Contains(slice));

    /// <summary>The slices that a range of it lies in.</summary>
    public IEnumerable<int> SlicesOf(long offset, long bytes)
    {
        var (entry, first) = (Custody.Entry, Layout.FirstPiece);
        var from = entry.SliceOf(first + (int)(offset / entry.PieceLength));
        var to = entry.SliceOf(first + (int)((offset + bytes - 1) / entry.PieceLength));
        return Enumerable.Range(from, to - from + 1);
    }

    /// <summary>What the disk says of it now; null where there is no such file, or no answer.</summary>
    public FileFacts? Look()
    {
        try
        {
            return FileFacts.Of(Path) is { Kind: FileKind.File } facts ? facts : null;
        }
        catch (IOException)
        {
            // Whoever reads it finds out what is wrong, and says so.
            return null;
        }
    }
}
