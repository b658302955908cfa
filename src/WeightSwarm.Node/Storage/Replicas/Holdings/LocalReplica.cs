using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Slices that must leave this disk to free space, but belong to a model that is not in the catalogue. No peer will
/// take a copy, so only an explicit command deletes them.
/// </summary>
internal sealed record BlockedSliceDeletion(SliceDeletionReason Reason, SliceSet Slices);

/// <summary>
/// This node's data for one loaded model: its folders, the state of its slices and which pieces are present. Every
/// slice is assigned to one folder, even a missing one, which would be fetched there.
/// </summary>
internal sealed class LocalReplica(
    ValidatedModelMetadata content, ImmutableArray<ReplicaFolder> folders, SliceStateMachine slices)
{
    private readonly ReplicaFolder[] _folderOfSlice = [.. Enumerable.Repeat(folders[0], content.Entry.Slices)];
    // Slices whose fetch has started since loading. The engine may write to them even after a cancellation.
    private readonly HashSet<int> _fetched = [];
    // The sequence number of each slice's last repair.
    private readonly Dictionary<int, int> _lastRepair = [];
    private volatile int _repairs;

    /// <summary>
    /// The catalogue entry, manifest and .torrent. Replaced when the entry changes, but never with another slice size.
    /// </summary>
    public ValidatedModelMetadata Content { get; set; } = content;

    public CatalogueEntry Entry => Content.Entry;

    /// <summary>The model's subfolders in donated folders, or else the one folder of the user's own files.</summary>
    public ImmutableArray<ReplicaFolder> Folders { get; private set; } = folders;

    public bool InPlace => Folders[0].Donation is null;

    /// <summary>The fingerprints of the user's own files when they were hashed; empty in a donated folder.</summary>
    public ImmutableArray<UserFileFingerprint> Files { get; set; } = [];

    /// <summary>Whether the torrent must be added to the engine again because a slice changed folders.</summary>
    public bool NeedsReload { get; set; }

    /// <summary>When to restart the torrent after a file error, in monotonic ms; null if it is running.</summary>
    public long? RestartAtMs { get; set; }

    /// <summary>File errors since the model was loaded. Each doubles the delay in <see cref="RestartAtMs"/>.</summary>
    public int FileErrors { get; set; }

    /// <summary>Whether a file error stopped the torrent. It must be reopened before it can fetch again.</summary>
    public bool Stopped => RestartAtMs is not null;

    /// <summary>The model's status in the catalogue of the network that this node now belongs to.</summary>
    public ModelCatalogueState Listing { get; set; }

    /// <summary>
    /// Whether the model is in the torrent engine and reported to the protocol state machine. Assigned once, when the
    /// model is loaded; to change it, reload the model.
    /// </summary>
    public bool IsShared { get; set; }

    public BlockedSliceDeletion? BlockedDeletion { get; set; }

    /// <summary>The torrent's key in the engine; empty unless <see cref="IsShared"/>.</summary>
    public string Key { get; set; } = "";

    /// <summary>
    /// The sequence number assigned when the torrent was last added to the torrent engine. Events with an earlier
    /// number are stale.
    /// </summary>
    public long Addition { get; set; }

    /// <summary>
    /// Completes when the engine has written the buffered data of all slices being flushed. Never faults.
    /// </summary>
    public Task EngineFlush { get; set; } = Task.CompletedTask;

    /// <summary>Whether the network is private, so that outsiders must not discover the torrents.</summary>
    public bool IsPrivate { get; set; }

    /// <summary>The engine's key for the model's second torrent, for BitTorrent v1 clients; empty if none.</summary>
    public string V1Key { get; set; } = "";

    /// <summary>The slices that the model's v1 torrent serves.</summary>
    public SliceSet V1Held { get; set; } = SliceSet.Empty;

    /// <summary>Attaches the model's download origin to the torrent as a web seed; null until first needed.</summary>
    public WebSeedAttacher? Origin { get; set; }

    public LocalPieceTracker Pieces { get; } = new(content.Entry, slices.GetSlices(SliceState.Held));

    /// <summary>Tracks when to retry peers that sent a corrupt piece.</summary>
    public TorrentPeerUnbanScheduler Bans { get; } = new();

    /// <summary>Space reserved for slices that are being scanned, fetched or flushed.</summary>
    public SortedDictionary<int, SpaceReservation> Reserved { get; } = [];

    /// <summary>
    /// Slices with data that the donated folder's usage already includes: leftovers of an earlier fetch, or files
    /// shared with another model.
    /// </summary>
    public HashSet<int> PartlyCounted { get; } = [];

    /// <summary>Incomplete slices that the planner no longer wants. Their data may be deleted to free space.</summary>
    public HashSet<int> Dropped { get; } = [];

    /// <summary>
    /// Slices that need re-verification because corruption was found in a file that is hard-linked with another model.
    /// </summary>
    public HashSet<int> SuspectViaSharedFile { get; } = [];

    /// <summary>Whether the model has been deduplicated against other models since its last slice arrived.</summary>
    public bool IsDeduplicated { get; set; }

    public SliceSet Held => slices.GetSlices(SliceState.Held);

    public SliceSet Trash => slices.GetSlices(SliceState.Trash);

    public SliceSet Suspect => slices.GetSlices(SliceState.Suspect);

    public SliceSet Scanning => slices.GetSlices(SliceState.Scanning);

    public SliceSet Fetching => slices.GetSlices(SliceState.Fetching);

    public SliceSet Flushing => slices.GetSlices(SliceState.Flushing);

    public SliceSet NotMissing =>
        SliceSet.Create(Enumerable.Range(0, Entry.Slices).Where(slice => slices[slice] != SliceState.Missing));

    /// <summary>The slices that were completely written: held, in the trash, suspect or being flushed.</summary>
    public SliceSet Stored => SliceSet.Create([.. Held.Slices, .. Trash.Slices, .. Suspect.Slices, .. Flushing.Slices]);

    /// <summary>The slices that this node has started to fetch, and that are still incomplete.</summary>
    public IReadOnlyList<int> Wanted => [.. Scanning.Slices.Concat(Fetching.Slices).Order()];

    /// <summary>Whether any slice is being scanned, fetched or flushed.</summary>
    public bool IsBusy => !(Scanning.IsEmpty && Fetching.IsEmpty && Flushing.IsEmpty);

    /// <summary>
    /// Whether the model needs no periodic work: it has no fetch or web seed, and its v1 torrent is up to date.
    /// </summary>
    public bool IsSettled => !IsBusy && V1Held.Equals(Held) && Origin is not { IsAttached: true };

    /// <summary>
    /// Slices that were found corrupt, and whose bad pieces are being fetched or flushed. The planner cannot cancel a
    /// repair, because most of the data is already present.
    /// </summary>
    public SliceSet Repairing { get; private set; } = SliceSet.Empty;

    /// <summary>
    /// Slices that may already have pieces on disk that this node has no record of. The disk is checked for those
    /// pieces before such a slice is downloaded.
    /// </summary>
    public SliceSet Unscanned { get; set; } = SliceSet.Empty;

    /// <summary>The slices currently being scanned; null if no scan is running.</summary>
    public SliceSet? BeingScanned { get; set; }

    /// <summary>The slices that are being copied to <see cref="MoveTarget"/>.</summary>
    public SliceSet Moving { get; private set; } = SliceSet.Empty;

    public ReplicaFolder? MoveTarget { get; private set; }

    /// <summary>Held by background threads while they modify the model's files.</summary>
    public Lock WriteLock { get; } = new();

    /// <summary>The state of a slice. Thread-safe.</summary>
    public SliceState this[int slice] => slices[slice];

    /// <summary>Returns the folder that a slice is assigned to. Thread-safe.</summary>
    public ReplicaFolder GetFolder(int slice) => Volatile.Read(ref _folderOfSlice[slice]);

    /// <summary>Returns those of the given slices that are assigned to a folder. Thread-safe.</summary>
    public SliceSet GetSlicesIn(ReplicaFolder folder, SliceSet given) => Folders is [var only] && only == folder
        ? given : SliceSet.Create(given.Slices.Where(slice => GetFolder(slice) == folder));

    /// <summary>
    /// Assigns a slice to another folder. If the slice is missing or still downloading, the pieces already downloaded
    /// to the old folder are forgotten.
    /// </summary>
    public void SetFolder(int slice, ReplicaFolder folder)
    {
        if (GetFolder(slice) == folder) return;
        lock (WriteLock) Volatile.Write(ref _folderOfSlice[slice], folder);
        NeedsReload = true;
        folder.Unfreed.Remove(slice);
        if (folder.Duplicates.Contains(slice)) folder.Duplicates = folder.Duplicates.Without(slice);
        if (slices[slice] is not (SliceState.Missing or SliceState.Fetching)) return;
        Pieces.Forget(SliceSet.Create([slice]));
        Dropped.Remove(slice);
    }

    public void AddFolder(ReplicaFolder folder) => Folders = Folders.Add(folder);

    /// <summary>
    /// Removes a folder that stores none of the model's slices. At least one other folder must remain.
    /// </summary>
    public void RemoveFolder(ReplicaFolder folder)
    {
        Folders = Folders.Remove(folder);
        for (var slice = 0; slice < Entry.Slices; slice++)
            if (GetFolder(slice) == folder)
                SetFolder(slice, Folders[0]);
    }

    public void SetMoving(SliceSet moving, ReplicaFolder? target)
    {
        lock (WriteLock) (Moving, MoveTarget) = (moving, target);
    }

    /// <summary>
    /// Whether a slice's byte range in a folder is unused: the slice is not stored there, and no fetch or move may be
    /// writing it. Outside <see cref="LocalReplicaEventLoop"/>, hold <see cref="WriteLock"/>.
    /// </summary>
    public bool IsUnwritten(ReplicaFolder folder, int slice) => !(folder == MoveTarget && Moving.Contains(slice))
        && (GetFolder(slice) != folder || slices[slice] == SliceState.Missing && !_fetched.Contains(slice));

    /// <summary>Whether a slice is missing and has no pieces that a later fetch could reuse.</summary>
    public bool HasNoKnownData(int slice) => slices[slice] == SliceState.Missing && Pieces.GetPercent(slice) == 0
        && !GetFolder(slice).Partial.Contains(slice);

    /// <summary>
    /// Whether the user's own files, which have the slices <paramref name="others"/>, should replace this donated
    /// replica. They must have every held slice and at least one more, and the replica's trash must be empty.
    /// </summary>
    public bool IsSupersededBy(SliceSet others) =>
        !InPlace && Trash.IsEmpty && others.Count > Held.Count && Held.Slices.All(others.Contains);

    /// <summary>Estimates the bytes already downloaded for the <see cref="Dropped"/> slices in a folder.</summary>
    public long GetDroppedBytes(ReplicaFolder folder) => Dropped.Where(slice => GetFolder(slice) == folder)
        .Sum(slice => Entry.GetSliceBytes(slice) * Pieces.GetPercent(slice) / 100);

    /// <exception cref="InvalidOperationException">The transition is not allowed.</exception>
    public void SetState(int slice, SliceState to)
    {
        var from = slices[slice];
        if (to is SliceState.Scanning or SliceState.Fetching)
            lock (WriteLock) _fetched.Add(slice);
        slices.SetState(slice, to);
        if (to != SliceState.Missing)
        {
            Dropped.Remove(slice);
            GetFolder(slice).Unfreed.Remove(slice);
        }
        GetFolder(slice).LeftByOthers.Remove(slice);
        if (to is SliceState.Held or SliceState.Missing) SuspectViaSharedFile.Remove(slice);
        if (to == SliceState.Held) IsDeduplicated = false;
        if (to == SliceState.Held && Repairing.Contains(slice)) _lastRepair[slice] = ++_repairs;
        if (from == SliceState.Scanning) BeingScanned = BeingScanned?.Without(slice);
        // After an unfinished scan or flush, the data on disk is unknown.
        if (to == SliceState.Scanning) Unscanned = Unscanned.Without(slice);
        else if (to == SliceState.Missing && from is SliceState.Scanning or SliceState.Flushing)
            Unscanned = Unscanned.With(slice);
        if (to is not (SliceState.Fetching or SliceState.Flushing)) Repairing = Repairing.Without(slice);
    }

    /// <summary>Starts fetching the corrupt pieces of a suspect slice.</summary>
    public void StartRepair(int slice)
    {
        SetState(slice, SliceState.Fetching);
        Repairing = Repairing.With(slice);
    }

    /// <summary>Turns all repairs into ordinary fetches, which the planner may cancel.</summary>
    public void ConvertRepairsToFetches() => Repairing = SliceSet.Empty;

    /// <summary>Returns the on-disk state of one of the model's folders. Thread-safe.</summary>
    public StoredModelSnapshot GetSnapshot(ReplicaFolder folder) => new(
        folder.Key, Content, folder.Donation, folder.Files, GetRoot(folder), GetSlicesIn(folder, Held),
        GetSlicesIn(folder, Suspect), GetSlicesIn(folder, Repairing))
    {
        Repairs = _repairs,
        Disk = folder.Disk,
    };

    /// <summary>Waits for engine work on all of the model's folders, but no longer once one of them is hung.</summary>
    public async Task WaitUnlessHungAsync(Task work)
    {
        var decided = new TaskCompletionSource();
        var either = Task.WhenAny(work, decided.Task);
        await Task.WhenAny(Folders.Select(folder => HungFolderGuard.WaitAsync(folder.Disk, either)));
        // The healthy folders need not be watched for as long as the hung one takes.
        decided.SetResult();
        if (work.IsCompleted) await work;
    }

    /// <summary>Returns the torrent's root directory in a folder; the model's file paths are relative to it.</summary>
    public string GetRoot(ReplicaFolder folder) =>
        InPlace ? folder.Key.Folder : Path.Combine(folder.SaveFolder, Content.Metainfo.Name);

    /// <summary>Whether the slice was repaired after this verification started, making its result stale.</summary>
    public bool WasRepairedSince(SliceVerificationResult finding) =>
        _lastRepair.GetValueOrDefault(finding.Slice) > finding.Repairs;

    /// <summary>
    /// Returns the BitTorrent download priority of each piece: 1 if its slice is stored or being fetched, otherwise 0.
    /// Corrupt slices are not downloaded again while any slice is awaiting re-verification.
    /// </summary>
    public byte[] GetPriorities() => MapPieces(slice => slices[slice] is SliceState.Held or SliceState.Flushing
        || slices[slice] == SliceState.Fetching && ShouldRequest(slice) ? (byte)1 : (byte)0);

    /// <summary>Returns one flag per piece, set if its slice is held or in the trash.</summary>
    public bool[] GetVerifiedPieces() => LocalPieceTracker.CreateMask(Entry, Held.Slices.Concat(Trash.Slices));

    /// <summary>Returns one flag per piece, set if it is verified and on disk, even in an incomplete slice.</summary>
    public bool[] GetPresentPieces() => Pieces.CreateMaskWith(Trash);

    public TorrentSpec CreateTorrentSpec(OnDiskMetainfo torrent) => new()
    {
        Stored = torrent,
        SaveFolder = Folders[0].SaveFolder,
        SlicePieces = Folders[0].Files.SlicePieces,
        Volume = Folders[0].EngineVolume,
        Folders = Folders.Length == 1 ? [] : Folders.Select(each => new TorrentSaveFolder(
            each.SaveFolder, each.Files.SlicePieces, !each.IsWritable, each.EngineVolume)).ToArray(),
        PieceFolders = Folders.Length == 1 ? default : MapPieces(slice => (byte)Folders.IndexOf(GetFolder(slice))),
        ReadOnly = !Folders.Any(folder => folder.IsWritable),
        Private = IsPrivate,
    };

    private byte[] MapPieces(Func<int, byte> valueOfSlice)
    {
        var values = new byte[Entry.Pieces];
        for (var slice = 0; slice < Entry.Slices; slice++)
        {
            var (first, count) = Entry.GetPieceRange(slice);
            values.AsSpan(first, count).Fill(valueOfSlice(slice));
        }
        return values;
    }

    // The model is re-added to the engine after each suspect slice is verified, which drops in-flight pieces.
    private bool ShouldRequest(int slice) => Suspect.IsEmpty || !Repairing.Contains(slice);
}
