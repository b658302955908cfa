using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The progress of scanning one model folder for data that the database does not list. The data is read again only when
/// the fingerprint, a hash of the files' metadata, changes.
/// </summary>
internal sealed class FolderScanState
{
    /// <summary>
    /// Whether the folder's contents are new to the database (<c>ModelFolderStateKey.Scan</c>). The scan then includes
    /// hard-linked files, which are otherwise skipped.
    /// </summary>
    public bool IsFlagged { get; set; }

    /// <summary>
    /// Whether to scan even if no file has changed. Set when the model is loaded and by <c>verify</c>.
    /// </summary>
    public bool IsRequested { get; set; } = true;

    public bool IsRunning { get; set; }

    /// <summary>Whether the running scan was explicitly requested, rather than a periodic check for changes.</summary>
    public bool IsRunningOnRequest { get; set; }

    /// <summary>Whether a requested scan has yet to finish.</summary>
    public bool IsPending => IsRequested || (IsRunning && IsRunningOnRequest);

    /// <summary>The slices with data that the running scan has yet to read; null unless it has listed some.</summary>
    public SliceSet? Unread { get; set; }

    /// <summary>The bytes of <see cref="Unread"/> that the reading thread has verified but not reported yet.</summary>
    public long ReadBytes { get; set; }

    /// <summary>When the folder was last checked for changes, in monotonic milliseconds.</summary>
    public long StartedMs { get; set; }

    /// <summary>
    /// Counts the times that the daemon deleted or moved data in this folder. If it changes during a scan, the scan's
    /// result is stale.
    /// </summary>
    public int Changes { get; set; }

    /// <summary>The hash of the files' metadata at the last check for changes.</summary>
    public long? Seen { get; set; }

    /// <summary>The hash of the files' metadata, and the stored slices, at the last scan.</summary>
    public (long Fingerprint, SliceSet Stored)? Scanned { get; set; }

    /// <summary>The slices that the last scan found to have some data but not all.</summary>
    public SliceSet Incomplete { get; set; } = SliceSet.Empty;

    /// <inheritdoc cref="Inventory.FolderScanFindings.UnfinishedBytes"/>
    public ImmutableDictionary<int, long> UnfinishedBytes { get; set; } = [];
}
