using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>Identifies a model in one folder. Several folders can each store part of the same model.</summary>
/// <param name="Model">Model id.</param>
/// <param name="Folder">The torrent's save folder, as an absolute path.</param>
internal sealed record LocalModelKey(Hash256 Model, string Folder)
{
    /// <summary>Returns the SQL parameters <c>$model</c> and <c>$folder</c>.</summary>
    public (string Name, object? Value)[] ToParameters() => [("$model", Model.ToArray()), ("$folder", Folder)];
}

/// <summary>
/// The size, modification time and inode that a file had when it was hashed. Used for the user's own files, which are
/// seeded where they are. If any value changes, the node stops advertising that data.
/// </summary>
/// <param name="Path">Relative to the folder, with '/' as the separator.</param>
/// <param name="Bytes">Size.</param>
/// <param name="ModifiedNs">Modification time, Unix nanoseconds.</param>
/// <param name="Inode">Inode number.</param>
internal sealed record UserFileFingerprint(string Path, long Bytes, long ModifiedNs, ulong Inode)
{
    internal static UserFileFingerprint FromStamp(string path, FileChangeStamp stamp) =>
        new(path, stamp.Bytes, stamp.ModifiedNs, stamp.Inode);
}

/// <summary>
/// A model's files in one local folder. Immutable. <c>Verified</c> has the slices that are complete and synced to disk.
/// If these are the user's own files, <c>Donation</c> is null and <c>Files</c> has the metadata used to detect changes;
/// otherwise <c>Files</c> is empty.
/// </summary>
internal sealed record LocalModelFolder(
    LocalModelKey Key, Guid? Donation, SliceSet Verified, ImmutableArray<UserFileFingerprint> Files)
{
    /// <summary>Whether these are the user's own files: outside any donated folder, and never written to.</summary>
    public bool InPlace => Donation is null;
}
