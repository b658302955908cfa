using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The progress of searching one model folder for data that the database does not list. Fingerprints summarise the
/// metadata of the folder's files, so that the data is read again only after a change.
/// </summary>
internal sealed class FolderScanState
{
    /// <summary>
    /// Whether the folder is flagged for a full scan (<c>ModelFolderFlag.Scan</c>), because the database may be missing
    /// all of its contents. A full scan includes hard-linked files, which are otherwise skipped.
    /// </summary>
    public bool IsFlagged { get; set; }

    /// <summary>Whether to scan at once, without waiting for a change. Set on loading and by <c>verify</c>.</summary>
    public bool IsRequested { get; set; } = true;

    public bool IsRunning { get; set; }

    /// <summary>Whether the running scan was explicitly requested, rather than a periodic check for changes.</summary>
    public bool IsRunningOnRequest { get; set; }

    /// <summary>Whether a requested scan has yet to finish.</summary>
    public bool IsPending => IsRequested || IsRunning && IsRunningOnRequest;

    /// <summary>When the folder was last checked for changes, in monotonic milliseconds.</summary>
    public long StartedMs { get; set; }

    /// <summary>
    /// Counts the times that the daemon deleted or moved data in this folder. If it changes during a scan, the scan's
    /// result is stale.
    /// </summary>
    public int Changes { get; set; }

    /// <summary>The fingerprint of the folder's file metadata at the last check for changes.</summary>
    public long? Seen { get; set; }

    /// <summary>
    /// The state at the last scan: a fingerprint of the metadata of the folder's files, and the slices that were
    /// stored.
    /// </summary>
    public (long Fingerprint, SliceSet Stored)? Scanned { get; set; }

    /// <summary>The slices that the last scan found to have some data but not all.</summary>
    public SliceSet Incomplete { get; set; } = SliceSet.Empty;
}
