using System.Collections.Immutable;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Platform.Linux;

namespace WeightSwarm.Node.State.Store;

/// <summary>
/// What names a model's files on this machine. One model can lie in several folders, each with slices of its own.
/// </summary>
/// <param name="Model">Model id.</param>
/// <param name="Folder">Absolute; the torrent's save folder.</param>
internal sealed record LocalModelKey(Hash256 Model, string Folder);

/// <summary>
/// A file that is seeded in place, as it was when it was hashed: any difference withdraws the holding.
/// </summary>
/// <param name="Path">Relative to the folder, '/' between segments.</param>
/// <param name="Bytes">Size.</param>
/// <param name="ModifiedNs">Modification time, Unix nanoseconds.</param>
/// <param name="Inode">Inode number.</param>
internal sealed record FileInPlace(string Path, long Bytes, long ModifiedNs, ulong Inode)
{
    /// <summary>What a file is, or was, by its stamp.</summary>
    internal static FileInPlace Of(string path, FileStamp stamp) =>
        new(path, stamp.Bytes, stamp.ModifiedNs, stamp.Inode);
}

/// <summary>A model's files in one folder of this machine. Immutable.</summary>
/// <param name="Key">Which model, and where.</param>
/// <param name="Donation">The donation that the folder lies in; null for the owner's own files, seeded in
/// place.</param>
/// <param name="Verified">Slices of which every piece was verified and synced to disk.</param>
/// <param name="Files">Stamps of files in place; empty for a donation.</param>
internal sealed record LocalModel(
    LocalModelKey Key, Guid? Donation, SliceSet Verified, ImmutableArray<FileInPlace> Files)
{
    /// <summary>The owner's own files, outside any donation, never written to.</summary>
    public bool InPlace => Donation is null;
}
