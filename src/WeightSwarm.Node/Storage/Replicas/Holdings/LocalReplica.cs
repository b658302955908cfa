using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>The local replica of a loaded model: the state of its slices and which pieces are present.</summary>
internal sealed class LocalReplica(ModelContent content, LocalModelKey key, Guid? donation, SliceStates slices)
{
    // The sequence number of each slice's last repair.
    private readonly Dictionary<int, int> _lastRepair = [];
    private volatile int _repairs;

    /// <summary>
    /// The model's catalogue entry, manifest and .torrent. Replaced when the entry changes; the slice size never
    /// changes.
    /// </summary>
    public ModelContent Content { get; set; } = content;
    public Entry Entry => Content.Entry;
    public LocalModelKey LocalKey => key;

    /// <summary>The id of the donated folder that holds the files; null for the owner's own files.</summary>
    public Guid? Donation => donation;
    public bool InPlace => donation is null;

    /// <summary>The BitTorrent save path: the folder that contains the torrent's root folder.</summary>
    public required string SaveFolder { get; init; }

    public required ModelDiskLayout DiskFiles { get; init; }

    /// <summary>The state of the owner's own files when they were hashed; empty for a donated folder.</summary>
    public ImmutableArray<InPlaceFileStamp> Files { get; set; } = [];

    /// <summary>
    /// Whether the folder is verified in full when the model is loaded: the BitTorrent engine hashes it, and the
    /// complete slices that it finds are flushed to disk.
    /// </summary>
    public bool VerifiesOnLoad { get; init; }

    /// <summary>Whether a file error stopped the torrent. It must be reopened before it can fetch again.</summary>
    public bool Stopped { get; set; }

    /// <summary>The model's status in the current network.</summary>
    public ModelCatalogueState Listing { get; set; }

    /// <summary>
    /// Whether the model is loaded in the BitTorrent engine and reported to the swarm core. Set once, on loading: a
    /// change reloads the model.
    /// </summary>
    public bool IsShared { get; set; }

    /// <summary>
    /// Slices whose space the owner wants back, but that no node will copy because the model is not listed in the
    /// catalogue.
    /// </summary>
    public BlockedSliceDeletion? BlockedRelease { get; set; }

    /// <summary>
    /// Incomplete slices whose pieces used to belong to a held slice, for example before the slice size changed. They
    /// are not deleted to free space.
    /// </summary>
    public SliceSet Partial { get; set; } = SliceSet.Empty;

    /// <summary>Other folders with data of this model, each with the free bytes needed to import that data.</summary>
    public Dictionary<SliceImportSourceFolder, long> Imports { get; } = [];

    /// <summary>
    /// Whether the folder is marked to be scanned for slices that the database does not list
    /// (<see cref="ModelFolderFlag.Scan"/>).
    /// </summary>
    public bool NeedsScan { get; set; }

    /// <summary>The engine's key for the torrent; empty unless the model is shared.</summary>
    public string Key { get; set; } = "";

    /// <summary>
    /// The sequence number assigned when the torrent was last added to the BitTorrent engine. Events with an earlier
    /// number are stale.
    /// </summary>
    public long Addition { get; set; }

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
    public DownloadOriginWebSeed? Origin { get; set; }

    /// <summary>The earliest time to retry after a failed deletion, in monotonic milliseconds.</summary>
    public long EraseNotBeforeMs { get; set; } = long.MinValue;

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
    /// Slices that this model does not hold, but whose bytes are still on disk in a file that was hard-linked with
    /// another model.
    /// </summary>
    public HashSet<int> LeftByOthers { get; } = [];

    /// <summary>
    /// Slices that need re-verification because corruption was found in a file that is hard-linked with another model.
    /// </summary>
    public HashSet<int> SuspectViaSharedFile { get; } = [];

    /// <summary>Whether its files have been deduplicated against other models since its last slice arrived.</summary>
    public bool IsDeduplicated { get; set; }

    /// <summary>Bytes on disk, in complete pieces, of incomplete slices that the planner no longer wants.</summary>
    public long DroppedBytes => Dropped.Sum(slice => Entry.GetSliceBytes(slice) * Pieces.GetPercent(slice) / 100);

    public SliceSet Held => slices.GetSlices(SliceState.Held);
    public SliceSet Trash => slices.GetSlices(SliceState.Trash);
    public SliceSet Suspect => slices.GetSlices(SliceState.Suspect);
    public SliceSet Scanning => slices.GetSlices(SliceState.Scanning);
    public SliceSet Fetching => slices.GetSlices(SliceState.Fetching);
    public SliceSet Flushing => slices.GetSlices(SliceState.Flushing);

    public SliceSet NotMissing =>
        SliceSet.Create(Enumerable.Range(0, Entry.Slices).Where(slice => slices[slice] != SliceState.Missing));

    /// <summary>Wanted slices that are still incomplete.</summary>
    public IReadOnlyList<int> Wanted => [.. Scanning.Slices.Concat(Fetching.Slices).Order()];

    /// <summary>
    /// Whether to serve the model from the owner's own folder, now available again, instead of this donated folder. A
    /// model is served from only one place. True if the owner's folder (<paramref name="others"/>) has all of this
    /// replica's slices and more.
    /// </summary>
    public bool IsSupersededBy(SliceSet others) =>
        !InPlace && Trash.IsEmpty && others.Count > Held.Count && Held.Slices.All(others.Contains);

    /// <summary>Whether any slice is being scanned, fetched or flushed.</summary>
    public bool IsBusy => !(Scanning.IsEmpty && Fetching.IsEmpty && Flushing.IsEmpty);

    /// <summary>
    /// Formerly held slices whose corrupt pieces are being fetched or flushed. Repairs continue regardless of the plan,
    /// because most of the data is already present.
    /// </summary>
    public SliceSet Repairing { get; private set; } = SliceSet.Empty;

    /// <summary>Slices that may have unrecorded pieces on disk, and so are scanned before they are fetched.</summary>
    public SliceSet Unscanned { get; set; } = SliceSet.Empty;

    /// <summary>Whether the folder is being scanned for complete slices that the database does not list.</summary>
    public bool IsScanningForStrays { get; set; }

    /// <summary>The slices currently being scanned; null if no scan is running.</summary>
    public SliceSet? BeingScanned { get; set; }

    /// <summary>The state of a slice. Thread-safe.</summary>
    public SliceState this[int slice] => slices[slice];

    /// <summary>Changes a slice's state.</summary>
    /// <exception cref="InvalidOperationException">The transition is not allowed.</exception>
    public void SetState(int slice, SliceState to)
    {
        var from = slices[slice];
        slices.SetState(slice, to);
        if (to != SliceState.Missing) Dropped.Remove(slice);
        LeftByOthers.Remove(slice);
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

    /// <summary>Turns repairs into ordinary fetches, which continue only while the planner wants them.</summary>
    public void StopRepairs() => Repairing = SliceSet.Empty;

    /// <summary>Returns a snapshot of the model's on-disk state.</summary>
    public StoredModelSnapshot ToHeldModel() => new(
        key, Content, donation, DiskFiles,
        InPlace ? key.Folder : Path.Combine(SaveFolder, Content.Metainfo.Name), Held, Suspect, Repairing)
    {
        Repairs = _repairs,
    };

    /// <summary>Whether the slice was repaired after this verification started, making its result stale.</summary>
    public bool WasRepairedSince(SliceVerificationResult finding) =>
        _lastRepair.GetValueOrDefault(finding.Slice) > finding.Repairs;

    /// <summary>
    /// Returns the BitTorrent download priority of each piece: 1 for held and wanted pieces, otherwise 0. Repairs wait
    /// until no slice is awaiting re-verification.
    /// </summary>
    public byte[] GetPriorities() =>
    [
        .. LocalPieceTracker.CreateMask(
            Entry, Held.Slices.Concat(Fetching.Slices.Where(ShouldRequest)).Concat(Flushing.Slices))
            .Select(wanted => wanted ? (byte)1 : (byte)0),
    ];

    /// <summary>Returns the pieces that this node trusts: those of held and trashed slices.</summary>
    public bool[] GetVerifiedPieces() =>
        VerifiesOnLoad ? [] : LocalPieceTracker.CreateMask(Entry, Held.Slices.Concat(Trash.Slices));

    /// <summary>Returns every verified piece on disk, including those of incomplete slices.</summary>
    public bool[] GetPresentPieces() => Pieces.CreateMaskWith(Trash);

    // The model is re-added to the engine after each suspect slice is verified, which drops in-flight pieces.
    private bool ShouldRequest(int slice) => Suspect.IsEmpty || !Repairing.Contains(slice);
}
