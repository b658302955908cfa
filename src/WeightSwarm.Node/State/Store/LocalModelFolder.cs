using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>Identifies a model in one folder. A model can be in several, each with its own slices.</summary>
/// <param name="Model">Model id.</param>
/// <param name="Folder">The torrent's save folder, as an absolute path.</param>
internal sealed record LocalModelKey(Hash256 Model, string Folder);

/// <summary>
/// The size, modification time and inode, when hashed, of an owner's file that is seeded from its original location. If
/// any of them changes, the node stops advertising that data.
/// </summary>
/// <param name="Path">Relative to the folder, with '/' as the separator.</param>
/// <param name="Bytes">Size.</param>
/// <param name="ModifiedNs">Modification time, Unix nanoseconds.</param>
/// <param name="Inode">Inode number.</param>
internal sealed record InPlaceFileStamp(string Path, long Bytes, long ModifiedNs, ulong Inode)
{
    internal static InPlaceFileStamp FromStamp(string path, FileChangeStamp stamp) =>
        new(path, stamp.Bytes, stamp.ModifiedNs, stamp.Inode);
}

/// <summary>
/// A model's files in one local folder. Immutable. Verified slices are complete and synced to disk. For the owner's own
/// files, seeded in place, the donation is null; only they have file stamps.
/// </summary>
internal sealed record LocalModelFolder(
    LocalModelKey Key, Guid? Donation, SliceSet Verified, ImmutableArray<InPlaceFileStamp> Files)
{
    /// <summary>Whether these are the owner's own files, which are outside any donation and never written to.</summary>
    public bool InPlace => Donation is null;
}
