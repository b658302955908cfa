using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A model's id and the absolute path of a folder with its files. Several folders can each store part of one model.
/// </summary>
public sealed record LocalModelKey(Hash256 Model, string Folder)
{
    /// <summary>Returns the SQL parameters <c>$model</c> and <c>$folder</c>.</summary>
    internal (string Name, object? Value)[] ToParameters() => [("$model", Model.ToArray()), ("$folder", Folder)];
}

/// <summary>
/// The size, modification time (Unix nanoseconds) and inode that one of the user's own files had when it was hashed. If
/// any value changes, the node stops advertising that data. The path is relative to the folder and uses '/'.
/// </summary>
public sealed record UserFileFingerprint(string Path, long Bytes, long ModifiedNs, ulong Inode)
{
    /// <summary>Takes the fingerprint from a file's metadata. The path is relative to the model's folder.</summary>
    public static UserFileFingerprint FromStamp(string path, FileChangeStamp stamp) =>
        new(path, stamp.Bytes, stamp.ModifiedNs, stamp.Inode);
}

/// <summary>
/// A model's files in one local folder. Immutable. <c>Verified</c> has the slices that are complete and synced to disk.
/// If these are the user's own files, <c>Donation</c> is null and <c>Files</c> has the metadata used to detect changes;
/// otherwise <c>Files</c> is empty.
/// </summary>
public sealed record LocalModelFolder(
    LocalModelKey Key, Guid? Donation, SliceSet Verified, ImmutableArray<UserFileFingerprint> Files)
{
    /// <summary>Whether these are the user's own files: outside any donated folder, and never written to.</summary>
    public bool InPlace => Donation is null;
}
