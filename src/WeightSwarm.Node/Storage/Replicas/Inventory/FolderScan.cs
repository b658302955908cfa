using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Inventory;

/// <summary>The findings of a <see cref="FolderScan"/>.</summary>
/// <param name="Intact">Slices not recorded in any folder, and found complete and correct here.</param>
/// <param name="Incomplete">Slices not recorded in any folder, and found incomplete or corrupt here.</param>
/// <param name="Duplicates">Slices that are stored in another folder and have data here too.</param>
/// <param name="FreedBytes">Space regained by punching holes.</param>
internal sealed record FolderScanFindings(SliceSet Intact, SliceSet Incomplete, SliceSet Duplicates, long FreedBytes)
{
    public static FolderScanFindings None { get; } = new(SliceSet.Empty, SliceSet.Empty, SliceSet.Empty, 0);

    /// <summary>
    /// The bytes on disk of each incomplete slice that has gaps, as an interrupted fetch leaves them. One without gaps
    /// is a damaged copy.
    /// </summary>
    public ImmutableDictionary<int, long> UnfinishedBytes { get; init; } = [];

    public FolderScanFindings Add(FolderScanFindings more) => new(
        Intact.Union(more.Intact), Incomplete.Union(more.Incomplete), Duplicates.Union(more.Duplicates),
        FreedBytes + more.FreedBytes)
    {
        UnfinishedBytes = UnfinishedBytes.SetItems(more.UnfinishedBytes),
    };
}

/// <summary>
/// One search of a model folder for data that the database does not list. The constructor captures the model's state
/// and must run on <see cref="LocalReplicaEventLoop"/>. The methods then run on another thread, and throw
/// <see cref="IOException"/> or <see cref="UnauthorizedAccessException"/> if the folder cannot be read.
/// </summary>
internal sealed class FolderScan
{
    private readonly StoredModel _model;
    private readonly SliceSet _includeLinked;

    public FolderScan(LocalReplica replica, ReplicaFolder folder, NodeStore store)
    {
        (Replica, Folder, _model, Changes) = (replica, folder, replica.GetSnapshot(folder), folder.Scan.Changes);
        var all = SliceSet.All(replica.Entry.Slices);
        Stored = replica.Stored;
        var deleted = store.Trash.ListSlices(folder.Key).Concat(folder.Unfreed).Concat(folder.LeftByOthers);
        Candidates = SliceSet.Create(all.Slices.Except(replica.GetSlicesIn(folder, Stored).Slices).Except(deleted));
        _includeLinked = folder.Scan.IsFlagged || store.LastRecovery is not null ? all
            : SliceSet.Create(store.Scrubs.ListSuspect(folder.Key));
    }

    public LocalReplica Replica { get; }

    public ReplicaFolder Folder { get; }

    /// <summary>The value of <see cref="FolderScanState.Changes"/> at the start, to detect a stale result.</summary>
    public int Changes { get; }

    /// <summary>The slices that were stored in any of the model's folders when the scan started.</summary>
    public SliceSet Stored { get; }

    /// <summary>The slices to look for: those that are neither recorded in this folder nor deleted from it.</summary>
    public SliceSet Candidates { get; }

    public long ReadFingerprint() => ModelFolderInspector.GetFingerprint(_model);

    public SliceSet FindSlicesWithData() => ModelFolderInspector.FindSlicesWithData(_model, Candidates, _includeLinked);

    /// <summary>
    /// Returns the slices that have data in a folder but are missing from the database, except those that a scan found
    /// incomplete. They may be intact replicas, so their data must not be deleted. Await it on the replica loop.
    /// </summary>
    /// <exception cref="IOException">The folder cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public async Task<SliceSet> FindUnknownAsync()
    {
        var (withData, fingerprint) =
            await Folder.Disk.RunAsync(() => (FindSlicesWithData(), ReadFingerprint()));
        var incomplete = Folder.Scan.Scanned?.Fingerprint == fingerprint ? Folder.Scan.Incomplete : SliceSet.Empty;
        return withData.Except(incomplete).Except(Replica.GetSlicesIn(Folder, Replica.Dropped));
    }

    /// <summary>
    /// Verifies a slice found on disk. If it is corrupt or stored elsewhere, deallocates its all-zero blocks. Stops
    /// early once <paramref name="isLoaded"/> returns false.
    /// </summary>
    public FolderScanFindings Read(int slice, IScrubReader reader, Func<bool> isLoaded)
    {
        var (none, only, isLacking) = (FolderScanFindings.None, SliceSet.Create([slice]), !Stored.Contains(slice));
        // A fetch has verified it in the meantime.
        if (Replica[slice] == SliceState.Held && Replica.GetFolder(slice) == Folder) return none;
        if (isLacking && IsIntact(slice, reader, isLoaded)) return none with { Intact = only };
        if (!isLoaded()) return none;
        var ranges = ModelFolderInspector.ListRanges(_model, slice).ToList();
        var freed = !Folder.IsWritable ? 0 : ranges.Sum(
            range => ZeroBlockDeallocator.Punch(
                Folder.Disk, range, isLacking, Replica.WriteLock,
                () => isLoaded() && Replica.IsUnwritten(Folder, slice)));
        if (isLacking)
        {
            var bytes = ModelFolderInspector.CountDataBytes(_model, slice);
            var hasGaps = bytes < ranges.Sum(range => range.End - range.Start);
            var unfinished = hasGaps ? none.UnfinishedBytes.Add(slice, bytes) : none.UnfinishedBytes;
            return none with { Incomplete = only, UnfinishedBytes = unfinished, FreedBytes = freed };
        }
        var duplicates = ModelFolderInspector.FindSlicesWithData(_model, only, _includeLinked);
        return none with { Duplicates = duplicates, FreedBytes = freed };
    }

    private bool IsIntact(int slice, IScrubReader reader, Func<bool> isLoaded)
    {
        var verifier = SliceVerifier.Resume(_model, slice, cursor: null, reader, nowMs: 0);
        while (!verifier.IsDone && isLoaded())
        {
            var (bytes, bad) = verifier.VerifyNextPiece();
            if (bad is not null)
                // A piece that could not be opened may be intact, so nothing can be concluded about the folder.
                return bad.IsInconclusive || bad.Fault == PieceFault.AccessDenied
                    ? throw new IOException(bad.Detail) : false;
            Folder.Scan.ReadBytes += bytes;
        }
        return verifier.IsDone;
    }
}
