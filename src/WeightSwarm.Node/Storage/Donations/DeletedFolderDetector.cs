using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Tells a donated folder that was deleted from one whose disk was unplugged, whose copies may come back. It knows only
/// the folders that were present since the daemon started. Thread-safe.
/// </summary>
internal sealed class DeletedFolderDetector
{
    private readonly ConcurrentDictionary<(Guid, string Path), (ulong Device, ulong Inode)?> _parents = [];

    /// <summary>Remembers the parent of a present folder, unless the folder is a mount point.</summary>
    public void OnPresent(Donation donation) => _parents.GetOrAdd(
        (donation.Id, donation.Path),
        key => IdentifyParent(key.Path) is { } parent && parent.Device == DiskFiles.ReadMetadata(key.Path)?.Device
            ? parent : null);

    /// <summary>Whether a missing folder's parent is still the same, and does not hold it under another name.</summary>
    public bool IsDeleted(Donation donation) =>
        _parents.GetValueOrDefault((donation.Id, donation.Path)) is { } parent
        && IdentifyParent(donation.Path) == parent
        && !DiskFiles.ListFolders(Path.GetDirectoryName(donation.Path)!)
            .Any(sibling => DonationMarkerFile.TryRead(sibling)?.Donation == donation.Id);

    private static (ulong Device, ulong Inode)? IdentifyParent(string path) =>
        Path.GetDirectoryName(path) is { } parent && DiskFiles.ReadMetadata(parent) is { } found
            ? (found.Device, found.Inode) : null;
}
