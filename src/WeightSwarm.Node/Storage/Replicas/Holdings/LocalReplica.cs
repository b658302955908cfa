using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Transfers;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// Slices that must leave this disk to free space, but belong to a model that is not in the catalogue. No peer will
/// take a copy, so only an explicit command deletes them.
/// </summary>
public sealed record BlockedRelease(ReleaseReason Reason, SliceSet Slices);

/// <summary>
/// This node's data for one loaded model: its folders, its slices and which pieces are present. A change marks the
/// model dirty, and <c>ReplicaSynchroniser</c> then brings the torrent engine and the planner up to date.
/// </summary>
internal sealed class LocalReplica(
    ModelContent content, ImmutableArray<ReplicaFolder> folders, ImmutableArray<LocalSlice> slices) : IReadOnlyReplica
{
    // libtorrent's lowest and highest. It asks a peer for a prefetched piece only if that is far rarer than the claimed
    // pieces that the peer has, so slices still finish one after another.
    private const byte PrefetchPriority = 1, FetchPriority = 7;

    // The slices in each state, so that readers need not visit every slice.
    private readonly SliceSet[] _byState =
        [.. Enum.GetValues<SliceState>().Select(state => Select(slices, slice => slice.State == state))];
    private volatile int _repairs;

    // Spares every poll a pass over the slices of the many models that never had a fetch cancelled.
    private bool _hasCancelled;

    /// <summary>
    /// The catalogue entry, manifest and .torrent. Replaced when the entry changes, but never with another slice size.
    /// </summary>
    public ModelContent Content { get; set; } = content;

    public CatalogueEntry Entry => Content.Entry;

    /// <summary>The model's subfolders in donated folders, or else the one folder of the user's own files.</summary>
    public ImmutableArray<ReplicaFolder> Folders { get; private set; } = folders;

    public ImmutableArray<LocalSlice> Slices => slices;

    /// <summary>The table that the model is loaded in; null before and afterwards.</summary>
    public ReplicaTable? Table { private get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>False once the model is unloaded, even if it was loaded again as another object. Thread-safe.</summary>
    public bool IsLoaded => Table is not null;

    public bool InPlace => Folders[0].Donation is null;

    /// <summary>The fingerprints of the user's own files when they were hashed; empty in a donated folder.</summary>
    public ImmutableArray<UserFileFingerprint> Files { get; set; } = [];

    /// <summary>
    /// Whether the torrent must be added to the engine again, which is the only way to tell it that pieces were found
    /// or that a slice changed folders.
    /// </summary>
    public bool NeedsReload { get; set => Set(ref field, value); }

    /// <summary>Whether a torrent that a file error has stopped must be restarted now.</summary>
    public bool NeedsRestart { get; set => Set(ref field, value); }

    /// <summary>When to restart the torrent after a file error, in monotonic ms; null if it is running.</summary>
    public long? RestartAtMs { get; set; }

    /// <summary>File errors since the model was loaded. Each doubles the delay in <see cref="RestartAtMs"/>.</summary>
    public int FileErrors { get; set; }

    /// <summary>Whether a file error stopped the torrent. It must be reopened before it can fetch again.</summary>
    public bool Stopped => RestartAtMs is not null;

    /// <summary>The model's status in the catalogue of the network that this node now belongs to.</summary>
    public ListingState Listing { get; set; }

    /// <summary>
    /// Whether the model is in the torrent engine and reported to the protocol state machine. Assigned once, when the
    /// model is loaded; to change it, reload the model.
    /// </summary>
    public bool IsShared { get; set; }

    public BlockedRelease? BlockedDeletion { get; set; }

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

    /// <summary>The latest write-back of unfinished slices, and the bytes downloaded since it started.</summary>
    public (Task Job, long BytesSince) WriteBack { get; set; } = (Task.CompletedTask, 0);

    /// <summary>Whether the network is private, so that outsiders must not discover the torrents.</summary>
    public bool IsPrivate { get; set; }

    /// <summary>The engine's key for the model's v1-only torrent; null if it has none.</summary>
    public string? V1Key { get; set; }

    /// <summary>The slices that the model's v1 torrent serves.</summary>
    public SliceSet V1Held { get; set; } = SliceSet.Empty;

    /// <summary>Attaches the model's download origin to the torrent as a web seed; null until first needed.</summary>
    public WebSeedAttacher? Origin { get; set; }

    public OriginRule OriginRule => field ??= new OriginRule();

    public LocalPieceTracker Pieces { get; } =
        new(content.Entry, Select(slices, slice => slice.State == SliceState.Held));

    /// <summary>Tracks when to retry peers that sent a corrupt piece.</summary>
    public TorrentPeerUnbanScheduler Bans { get; } = new();

    /// <summary>Whether the model has been deduplicated against other models since its last slice arrived.</summary>
    public bool IsDeduplicated { get; set; }

    public SliceSet Held => GetSlices(SliceState.Held);

    public SliceSet Trash => GetSlices(SliceState.Trash);

    public SliceSet Suspect => GetSlices(SliceState.Suspect);

    public SliceSet Scanning => GetSlices(SliceState.Scanning);

    public SliceSet Fetching => GetSlices(SliceState.Fetching);

    public SliceSet Flushing => GetSlices(SliceState.Flushing);

    public SliceSet NotMissing => Select(slices, slice => slice.State != SliceState.Missing);

    /// <summary>The slices that are known to have any data on disk, or are getting some.</summary>
    public SliceSet Written => Select(slices, slice => slice.State != SliceState.Missing
        || slice.IsDropped || slice.WasSuspect || Pieces.GetPercent(slice.Index) > 0);

    /// <summary>The slices that were completely written: held, in the trash, suspect or being flushed.</summary>
    public SliceSet Stored => SliceSet.Create([.. Held.Slices, .. Trash.Slices, .. Suspect.Slices, .. Flushing.Slices]);

    /// <summary>The slices that this node has started to fetch, and that are still incomplete.</summary>
    public IReadOnlyList<int> Wanted => [.. Scanning.Slices.Concat(Fetching.Slices).Order()];

    /// <summary>Those of the <see cref="Wanted"/> slices that are only prefetched, and so not claimed.</summary>
    public SliceSet Prefetching { get; private set; } = SliceSet.Empty;

    /// <summary>Whether any slice is being scanned, fetched or flushed.</summary>
    public bool IsBusy => !(Scanning.IsEmpty && Fetching.IsEmpty && Flushing.IsEmpty);

    /// <summary>
    /// Whether the model needs no periodic work: it has no fetch or web seed, and its v1 torrent is up to date.
    /// </summary>
    public bool IsSettled => !IsBusy && !NeedsReload && V1Held.Equals(Held) && Origin is not { IsAttached: true };

    public SliceSet Repairing => IsBusy ? Select(slices, slice => slice.IsRepairing) : SliceSet.Empty;

    public SliceSet Reserved =>
        IsBusy || !Suspect.IsEmpty ? Select(slices, slice => slice.Reservation is not null) : SliceSet.Empty;

    public SliceSet Dropped => _hasCancelled ? Select(slices, slice => slice.IsDropped) : SliceSet.Empty;

    /// <summary>Whether a scan for leftover pieces is running. Slices requested meanwhile wait for the next.</summary>
    public bool IsScanRunning { get; set => Set(ref field, value); }

    /// <summary>The slices that are being copied to <see cref="MoveTarget"/>.</summary>
    public SliceSet Moving { get; private set; } = SliceSet.Empty;

    public ReplicaFolder? MoveTarget { get; private set; }

    /// <summary>Held by background threads while they modify the model's files.</summary>
    public Lock WriteLock { get; } = new();

    /// <summary>The state of a slice. Thread-safe.</summary>
    public SliceState this[int slice] => slices[slice].State;

    /// <summary>Returns the slices in a state. Thread-safe.</summary>
    public SliceSet GetSlices(SliceState state) => Volatile.Read(ref _byState[(int)state]);

    /// <summary>Whether the model is loaded and still has this folder. Thread-safe.</summary>
    public bool IsLoadedFrom(IReadOnlyReplicaFolder folder) =>
        IsLoaded && folder is ReplicaFolder own && Folders.Contains(own);

    /// <summary>Returns the folder that a slice is assigned to. Thread-safe.</summary>
    public ReplicaFolder GetFolder(int slice) => slices[slice].Folder;

    /// <summary>Returns those of the given slices that are assigned to a folder. Thread-safe.</summary>
    public SliceSet GetSlicesIn(ReplicaFolder folder, SliceSet given) => Folders is [var only] && only == folder
        ? given : SliceSet.Create(given.Slices.Where(slice => GetFolder(slice) == folder));

    /// <summary>
    /// Assigns a slice to another folder. If the slice is missing or still downloading, the pieces already downloaded
    /// to the old folder are forgotten.
    /// </summary>
    public void SetFolder(int index, ReplicaFolder folder)
    {
        var slice = slices[index];
        if (slice.Folder == folder) return;
        lock (WriteLock) slice.Folder = folder;
        NeedsReload = true;
        folder.Unfreed.Remove(index);
        if (folder.Duplicates.Contains(index)) folder.Duplicates = folder.Duplicates.Without(index);
        if (slice.State is not (SliceState.Missing or SliceState.Fetching)) return;
        Pieces.Forget(SliceSet.Create([index]));
        slice.IsDropped = false;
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
    public bool IsUnwritten(ReplicaFolder folder, int slice)
    {
        var isMovingIn = folder == MoveTarget && Moving.Contains(slice);
        if (isMovingIn) return false;
        if (GetFolder(slice) != folder) return true;
        return this[slice] == SliceState.Missing && !slices[slice].WasFetched;
    }

    /// <summary>Whether a slice is missing and has no pieces that a later fetch could reuse.</summary>
    public bool HasNoKnownData(int slice) => this[slice] == SliceState.Missing && Pieces.GetPercent(slice) == 0
        && !GetFolder(slice).Partial.Contains(slice);

    /// <summary>
    /// Whether the user's own files, which have the slices <paramref name="others"/>, should replace this donated
    /// replica. They must have every held slice and at least one more, and the replica's trash must be empty.
    /// </summary>
    public bool IsSupersededBy(SliceSet others) =>
        !InPlace && Trash.IsEmpty && others.Count > Held.Count && Held.Slices.All(others.Contains);

    /// <summary>
    /// Returns the unfinished slices in a folder that nobody is fetching: the <see cref="Dropped"/> ones, and those
    /// that a scan found. The remainder of a slice that was once complete is not among them.
    /// </summary>
    public SliceSet GetUnfinished(ReplicaFolder folder)
    {
        var (dropped, found) = (GetSlicesIn(folder, Dropped), folder.Scan.UnfinishedBytes);
        if (found.IsEmpty || !IsShared || !folder.IsWritable) return dropped;
        return dropped.Union(SliceSet.Create(found.Keys.Where(slice =>
            slices[slice] is { State: SliceState.Missing, WasSuspect: false }
            && !Folders.Any(each => each.Partial.Contains(slice)))));
    }

    /// <summary>Estimates the bytes that the slices of <see cref="GetUnfinished"/> take.</summary>
    public long GetUnfinishedBytes(ReplicaFolder folder) => GetUnfinished(folder).Slices.Sum(slice => Math.Max(
        folder.Scan.UnfinishedBytes.GetValueOrDefault(slice),
        Entry.GetSliceBytes(slice) * Pieces.GetPercent(slice) / 100));

    /// <exception cref="InvalidOperationException">The transition is not allowed. That is a bug, and stops the daemon
    /// before it can do harm.</exception>
    public void SetState(int index, SliceState to)
    {
        var (slice, from) = (slices[index], this[index]);
        if (!LocalSlice.CanTransition(from, to))
            throw new InvalidOperationException(
                $"{Entry.Model}: slice {index} cannot change state from {from} to {to}");
        if (to is SliceState.Scanning or SliceState.Fetching)
            lock (WriteLock) slice.WasFetched = true;
        var isRepaired = to == SliceState.Held && slice.IsRepairing;
        slice.Enter(to);
        Volatile.Write(ref _byState[(int)to], GetSlices(to).With(index));
        Volatile.Write(ref _byState[(int)from], GetSlices(from).Without(index));
        if (to != SliceState.Fetching) SetPrefetch(index, isPrefetch: false);
        if (isRepaired) slice.LastRepair = ++_repairs;
        if (to == SliceState.Held) IsDeduplicated = false;
        if (to == SliceState.Missing) EndReservation(slice);
        MarkDirty();
    }

    /// <summary>Makes a running fetch a prefetch, or an ordinary fetch again.</summary>
    public void SetPrefetch(int index, bool isPrefetch)
    {
        if (Prefetching.Contains(index) == isPrefetch) return;
        Prefetching = isPrefetch ? Prefetching.With(index) : Prefetching.Without(index);
        MarkDirty();
    }

    /// <summary>
    /// Cancels a fetch, unless it is a repair. Its partial data may then be deleted, except if this node once stored
    /// the whole slice: that may be the only copy left.
    /// </summary>
    public void CancelFetch(int index)
    {
        if (slices[index] is not { State: SliceState.Scanning or SliceState.Fetching, IsRepairing: false } slice)
            return;
        SetState(index, SliceState.Missing);
        _hasCancelled = true;
        slice.IsDropped = !(slice.WasSuspect || slice.Folder.Scan.IsPending || slice.Folder.Partial.Contains(index));
    }

    /// <summary>Gives up a slice's reserved space. It is freed once its partial data has been measured.</summary>
    public void EndReservation(LocalSlice slice)
    {
        if (slice.Reservation is not { } reservation) return;
        (slice.Reservation, slice.IsPartlyCounted) = (null, true);
        Table!.EndedReservations.Add(reservation);
    }

    public void MarkDirty() => Table?.Dirty.Add(Entry.ModelId);

    /// <summary>Returns the on-disk state of one of the model's folders. Thread-safe.</summary>
    public StoredModel GetSnapshot(ReplicaFolder folder) => new(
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
        await Task.WhenAny(Folders.Select(folder => folder.Disk.WaitAsync(either)));
        // The healthy folders need not be watched for as long as the hung one takes.
        decided.SetResult();
        if (work.IsCompleted) await work;
    }

    /// <summary>Returns the torrent's root directory in a folder; the model's file paths are relative to it.</summary>
    public string GetRoot(ReplicaFolder folder) =>
        InPlace ? folder.Key.Folder : Path.Combine(folder.SaveFolder, Content.Metainfo.Name);

    /// <summary>Whether the slice was repaired after this verification started, making its result stale.</summary>
    public bool WasRepairedSince(SliceVerificationResult finding) => slices[finding.Slice].LastRepair > finding.Repairs;

    /// <summary>
    /// Returns the download priority of a slice's pieces; 0 if they are not needed. Repairs wait while any slice is
    /// suspect, because the model is re-added to the engine after each of those is verified, which drops in-flight
    /// pieces.
    /// </summary>
    public byte GetPriority(LocalSlice slice) => slice.State switch
    {
        SliceState.Held or SliceState.Flushing => FetchPriority,
        SliceState.Fetching when Prefetching.Contains(slice.Index) => PrefetchPriority,
        SliceState.Fetching when Suspect.IsEmpty || !slice.IsRepairing => FetchPriority,
        _ => 0,
    };

    /// <summary>Returns the BitTorrent download priority of each piece.</summary>
    public byte[] GetPriorities() => MapPieces(slice => GetPriority(slices[slice]));

    /// <summary>Records that the engine has accepted the current priorities.</summary>
    public void OnPrioritised()
    {
        foreach (var slice in slices) slice.EnginePriority = GetPriority(slice);
    }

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

    IReadOnlyList<IReadOnlyReplicaFolder> IReadOnlyReplica.Folders => Folders;

    bool IReadOnlyReplica.UsesOrigin => Origin is { IsAttached: true };

    bool IReadOnlyReplica.HasPiece(int piece) => Pieces.Has(piece);

    int IReadOnlyReplica.GetPercent(int slice) => Pieces.GetPercent(slice);

    IReadOnlyReplicaFolder IReadOnlyReplica.GetFolder(int slice) => GetFolder(slice);

    StoredModel IReadOnlyReplica.GetSnapshot(int slice) => GetSnapshot(GetFolder(slice));

    LocalPieceSource IReadOnlyReplica.GetSource(int slice)
    {
        var folder = GetFolder(slice);
        return new LocalPieceSource(GetRoot(folder), folder.Files) { Disk = folder.Disk };
    }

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

    private static SliceSet Select(ImmutableArray<LocalSlice> all, Func<LocalSlice, bool> match) =>
        all.Any(match) ? SliceSet.Create(all.Where(match).Select(slice => slice.Index)) : SliceSet.Empty;

    private void Set(ref bool flag, bool value)
    {
        if (flag != value) MarkDirty();
        flag = value;
    }
}
