using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// A folder in which this node stores a model: the user's own files (<c>donation</c> is null), or a subfolder of a
/// donated folder. A model may be spread over several donated folders; each slice is stored in one of them.
/// <c>saveFolder</c> is the BitTorrent save path, which contains the torrent's root folder.
/// </summary>
internal sealed class ReplicaFolder(LocalModelKey key, Guid? donation, string saveFolder, ModelDiskLayout files)
    : IReadOnlyReplicaFolder
{
    // The last path found to contain this folder, so that a poll of every model need not build each one's path.
    private string? _donationPath;

    public LocalModelKey Key => key;

    public Guid? Donation => donation;

    public string SaveFolder => saveFolder;

    public ModelDiskLayout Files => files;

    /// <summary>The donated folder, or where the user's files are.</summary>
    public Disk Disk { get => field ?? Disk.Of(key.Folder); init; }

    /// <summary>
    /// The id of the volume that the folder was on when the model's files were opened. If the current id differs, the
    /// folder has been remounted.
    /// </summary>
    public ulong Volume { get; init; }

    /// <summary>
    /// The number of the engine's I/O queue for this folder. Each mount of a donated folder has its own; the user's
    /// folders have one per volume.
    /// </summary>
    public ulong EngineVolume => SplitMix64.Mix(Volume) ^ (uint)donation.GetHashCode();

    /// <summary>
    /// Whether the folder was writable when the model's files were opened. They are reopened if that changes.
    /// </summary>
    public bool IsWritable { get; init; }

    public bool IsOnPool { get; init; }

    /// <summary>What a pool lacked when the folder was opened. If anything, the folder is not writable.</summary>
    public MissingPoolFiles? Missing { get; init; }

    /// <summary>
    /// Slices that are incomplete after a failed repair or a change of slice size. Their pieces may be the last copy,
    /// so they are not deleted to free space.
    /// </summary>
    public SliceSet Partial { get; set; } = SliceSet.Empty;

    /// <summary>
    /// Slices with a redundant copy in this folder; they are served from another. The redundant copy is deleted only to
    /// free space, and only right after the served copy has been verified.
    /// </summary>
    public SliceSet Duplicates { get; set; } = SliceSet.Empty;

    /// <summary>
    /// The <see cref="Partial"/> slices whose pieces were already copied to the folder that will complete them.
    /// </summary>
    public HashSet<int> CopiedPartials { get; } = [];

    /// <summary>Whether another of the model's folders shows the same files. The next scan resets it.</summary>
    public bool IsAlias { get; set; }

    /// <summary>Deleted slices whose bytes could not be freed. A folder scan must not restore them.</summary>
    public HashSet<int> Unfreed { get; } = [];

    /// <summary>
    /// Slices whose bytes only another model needed, in a file that both models shared through a hard link. The other
    /// model has deleted its link, so these bytes can be freed.
    /// </summary>
    public HashSet<int> LeftByOthers { get; } = [];

    /// <summary>The earliest time to retry a failed deletion or move, in monotonic milliseconds.</summary>
    public long RetryAtMs { get; set; } = long.MinValue;

    public FolderScanState Scan { get; } = new();

    /// <summary>Whether the donated folder is available, with its path, volume and writability unchanged.</summary>
    public bool Matches(DonationStatus? status) => status is { State: not DonationState.Away }
        && (status.Volume, status.IsWritable && Missing is null) == (Volume, IsWritable)
        && IsIn(status.Donation.Path);

    private bool IsIn(string donationPath)
    {
        if (ReferenceEquals(donationPath, _donationPath)) return true;
        if (key.Folder != DonationStructure.GetModelFolder(donationPath, key.Model)) return false;
        _donationPath = donationPath;
        return true;
    }
}
