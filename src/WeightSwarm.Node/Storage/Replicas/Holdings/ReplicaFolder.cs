using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// A folder in which this node stores a model: either the owner's own files, or a subfolder of donated space. A model
/// may be spread over several donated folders, and each of its slices is stored in one of them.
/// </summary>
/// <param name="key">The model and the folder's path.</param>
/// <param name="donation">The donation's id; null for the owner's own files.</param>
/// <param name="saveFolder">The BitTorrent save path: the folder that contains the torrent's root folder.</param>
/// <param name="files">The layout of the files in this folder.</param>
internal sealed class ReplicaFolder(LocalModelKey key, Guid? donation, string saveFolder, ModelDiskLayout files)
{
    // The last path found to contain this folder, so that a poll of every model need not build each one's path.
    private string? _donationPath;

    public LocalModelKey Key => key;

    public Guid? Donation => donation;

    public string SaveFolder => saveFolder;

    public ModelDiskLayout Files => files;

    /// <summary>
    /// The id of the volume that the donated folder was on when the model's files were opened. If the current id
    /// differs, the folder has been remounted.
    /// </summary>
    public ulong Volume { get; init; }

    /// <summary>
    /// Whether the folder was writable when the model's files were opened. They are reopened if that changes.
    /// </summary>
    public bool IsWritable { get; init; }

    /// <summary>
    /// Incomplete model slices whose remaining pieces must not be deleted to free space. The pieces were once part of a
    /// complete slice, for example before the slice size changed or a repair failed.
    /// </summary>
    public SliceSet Partial { get; set; } = SliceSet.Empty;

    /// <summary>
    /// Slices that have data here but are served from another folder. The data is deleted only when its space is
    /// needed and the other folder's copy has just been verified.
    /// </summary>
    public SliceSet Duplicates { get; set; } = SliceSet.Empty;

    /// <summary>
    /// Incomplete model slices whose pieces were already copied from this folder to the folder in which the slice is to
    /// be completed.
    /// </summary>
    public HashSet<int> Joined { get; } = [];

    /// <summary>Deleted slices whose bytes could not be freed. A folder scan must not restore them.</summary>
    public HashSet<int> Unfreed { get; } = [];

    /// <summary>
    /// Model slices whose disk space in this folder can now be freed. Their bytes were kept only for another model,
    /// which shared the file through a hard link that is now gone.
    /// </summary>
    public HashSet<int> LeftByOthers { get; } = [];

    /// <summary>The earliest time to retry a failed deletion or move, in monotonic milliseconds.</summary>
    public long RetryAtMs { get; set; } = long.MinValue;

    public FolderScanState Scan { get; } = new();

    /// <summary>Whether the donated folder is available, with its path, volume and writability unchanged.</summary>
    public bool Matches(DonatedFolderStatus? status) => status is { State: not DonatedFolderState.Away }
        && (status.Volume, status.IsWritable) == (Volume, IsWritable)
        && IsIn(status.Donation.Path);

    private bool IsIn(string donationPath)
    {
        if (ReferenceEquals(donationPath, _donationPath)) return true;
        if (key.Folder != DonatedFolderStructure.GetModelFolder(donationPath, key.Model)) return false;
        _donationPath = donationPath;
        return true;
    }
}
