using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The local replica of a loaded model: its folders, the state of its slices and which pieces are present. Every slice
/// is assigned to one folder; a missing slice is fetched into the folder that it is assigned to.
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
    /// The model's catalogue entry, manifest and .torrent. Replaced when the entry changes; the slice size never
    /// changes.
    /// </summary>
    public ValidatedModelMetadata Content { get; set; } = content;

    public Entry Entry => Content.Entry;

    /// <summary>
    /// The folders that hold the model: either one folder of the user's own files, or one or more in donated space.
    /// </summary>
    public ImmutableArray<ReplicaFolder> Folders { get; private set; } = folders;

    public bool InPlace => Folders[0].Donation is null;

    /// <summary>The state of the owner's own files when they were hashed; empty for a donated folder.</summary>
    public ImmutableArray<UserFileFingerprint> Files { get; set; } = [];

    /// <summary>
    /// Whether the torrent must be added to the BitTorrent engine again because a slice changed folders.
    /// </summary>
    public bool NeedsReload { get; set; }

    /// <summary>When to restart the torrent after a file error, in monotonic milliseconds; null if it runs.</summary>
    public long? RestartAtMs { get; set; }

    /// <summary>The number of file errors since the model was loaded. Each doubles the wait before a restart.</summary>
    public int FileErrors { get; set; }

    /// <summary>Whether a file error stopped the torrent. It must be reopened before it can fetch again.</summary>
    public bool Stopped => RestartAtMs is not null;

    /// <summary>The model's status in the catalogue of the network that this node now belongs to.</summary>
    public ModelCatalogueState Listing { get; set; }

    /// <summary>
    /// Whether the model is shared with peers: loaded in the BitTorrent engine and reported to the protocol state
    /// machine. Set only while the model is being loaded, so changing it requires a reload.
    /// </summary>
    public bool IsShared { get; set; }

    /// <summary>
    /// Slices whose space the owner wants back, but that no node will copy because the model is not listed in the
    /// catalogue.
    /// </summary>
    public BlockedSliceDeletion? BlockedRelease { get; set; }

    /// <summary>
    /// The id of the model's torrent in the BitTorrent engine; empty unless the model is shared with peers.
    /// </summary>
    public string Key { get; set; } = "";

    /// <summary>
    /// The sequence number assigned when the torrent was last added to the BitTorrent engine. Events with an earlier
    /// number are stale.
    /// </summary>
    public long Addition { get; set; }

    /// <summary>Completes when the engine has written out the slices that are being flushed. Never faults.</summary>
    public Task EngineFlush { get; set; } = Task.CompletedTask;

    /// <summary>Whether the network is private, so that outsiders must not discover the torrents.</summary>
    public bool IsPrivate { get; set; }

    /// <summary>The BitTorrent engine's key for the model's additional v1 torrent; empty if there is none.</summary>
    public string V1Key { get; set; } = "";

    /// <summary>The slices that the model's BitTorrent v1 torrent serves.</summary>
    public SliceSet V1Held { get; set; } = SliceSet.Empty;

    /// <summary>
    /// The state of the model's download origin (the URL that it came from) as a source in the BitTorrent engine; null
    /// until first checked.
    /// </summary>
    public WebSeedAttacher? Origin { get; set; }

    public LocalPieceTracker Pieces { get; } = new(content.Entry, slices.GetSlices(SliceState.Held));

    /// <summary>Tracks when to retry peers that sent a corrupt piece.</summary>
    public TorrentPeerUnbanScheduler Bans { get; } = new();

    /// <summary>Space reserved for slices that are being scanned, fetched or flushed.</summary>
    public SortedDictionary<int, SpaceReservation> Reserved { get; } = [];

    /// <summary>
    /// Slices whose data already counts towards the donated folder's usage, because an earlier fetch left it or it is
    /// in a file shared with another model.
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

    /// <summary>The slices that are, or recently were, complete on disk.</summary>
    public SliceSet Stored => SliceSet.Create([.. Held.Slices, .. Trash.Slices, .. Suspect.Slices, .. Flushing.Slices]);

    /// <summary>Wanted slices that are still incomplete.</summary>
    public IReadOnlyList<int> Wanted => [.. Scanning.Slices.Concat(Fetching.Slices).Order()];

    /// <summary>Whether any slice is being scanned, fetched or flushed.</summary>
    public bool IsBusy => !(Scanning.IsEmpty && Fetching.IsEmpty && Flushing.IsEmpty);

    /// <summary>
    /// Whether the replica has no transfer work pending. No fetch is running, no HTTP source (web seed) is attached,
    /// and its separate torrent for BitTorrent v1 clients serves exactly the stored slices.
    /// </summary>
    public bool IsSettled => !IsBusy && V1Held.Equals(Held) && Origin is not { IsAttached: true };

    /// <summary>
    /// Formerly held slices whose corrupt pieces are being fetched or flushed. Repairs continue regardless of the plan,
    /// because most of the data is already present.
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
    /// Whether a slice's byte range in a folder is unused: the slice is not stored there, and no fetch or move can
    /// write to it. Hold <see cref="WriteLock"/> when calling this from outside the event loop that manages replicas.
    /// </summary>
    public bool IsUnwritten(ReplicaFolder folder, int slice) => !(folder == MoveTarget && Moving.Contains(slice))
        && (GetFolder(slice) != folder || slices[slice] == SliceState.Missing && !_fetched.Contains(slice));

    /// <summary>Whether a slice is missing and has no pieces that a later fetch could reuse.</summary>
    public bool HasNoKnownData(int slice) => slices[slice] == SliceState.Missing && Pieces.GetPercent(slice) == 0
        && !GetFolder(slice).Partial.Contains(slice);

    /// <summary>
    /// Whether the user's own folder of the model, now available again, should replace this copy in donated space. True
    /// if that folder's slices (<paramref name="others"/>) include all of this copy's and more, and this copy has no
    /// slices awaiting deletion.
    /// </summary>
    public bool IsSupersededBy(SliceSet others) =>
        !InPlace && Trash.IsEmpty && others.Count > Held.Count && Held.Slices.All(others.Contains);

    /// <summary>Returns the bytes, in complete pieces, of a folder's slices that the planner no longer wants.</summary>
    public long GetDroppedBytes(ReplicaFolder folder) => Dropped.Where(slice => GetFolder(slice) == folder)
        .Sum(slice => Entry.GetSliceBytes(slice) * Pieces.GetPercent(slice) / 100);

    /// <summary>Changes a slice's state.</summary>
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

    /// <summary>Starts fetching the corrupt pieces of a formerly held slice.</summary>
    public void StartRepair(int slice)
    {
        SetState(slice, SliceState.Fetching);
        Repairing = Repairing.With(slice);
    }

    /// <summary>
    /// Treats the re-downloads of corrupt slices as ordinary fetches from now on. Unlike repairs, those stop when the
    /// replication planner no longer wants the slice.
    /// </summary>
    public void StopRepairs() => Repairing = SliceSet.Empty;

    /// <summary>Returns the on-disk state of one of the model's folders. Thread-safe.</summary>
    public StoredModelSnapshot GetSnapshot(ReplicaFolder folder) => new(
        folder.Key, Content, folder.Donation, folder.Files, GetRoot(folder), GetSlicesIn(folder, Held),
        GetSlicesIn(folder, Suspect), GetSlicesIn(folder, Repairing))
    {
        Repairs = _repairs,
    };

    /// <summary>Returns the directory that the paths of a folder's files are relative to.</summary>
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

    /// <summary>
    /// Returns a flag for each piece: whether it is in a complete, verified slice. That includes slices awaiting
    /// deletion.
    /// </summary>
    public bool[] GetVerifiedPieces() => LocalPieceTracker.CreateMask(Entry, Held.Slices.Concat(Trash.Slices));

    /// <summary>Returns every verified piece on disk, including those of incomplete slices.</summary>
    public bool[] GetPresentPieces() => Pieces.CreateMaskWith(Trash);

    /// <summary>
    /// Creates the settings for adding this model's torrent to the BitTorrent engine, such as its folders.
    /// </summary>
    public TorrentSpec CreateTorrentSpec(OnDiskMetainfo torrent) => new()
    {
        Stored = torrent,
        SaveFolder = Folders[0].SaveFolder,
        SlicePieces = Folders[0].Files.SlicePieces,
        Folders = Folders.Length == 1 ? [] : Folders
            .Select(each => new TorrentSaveFolder(each.SaveFolder, each.Files.SlicePieces, !each.IsWritable)).ToArray(),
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
