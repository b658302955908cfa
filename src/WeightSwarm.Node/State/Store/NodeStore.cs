namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A node's persistent state: one SQLite file and a content folder. Synchronous; every write is on disk before it
/// returns, unless <see cref="Writability"/> reports a fault. Thread-safe, but limited to one process at a time by the
/// state folder's lock.
/// </summary>
public sealed class NodeStore : IDisposable
{
    internal const string DatabaseName = "weightswarm.db";

    private readonly Database _database;
    private readonly SemaphoreSlim _irreplaceableChanged = new(1);
    private bool _disposed;

    private NodeStore(Database database, string folder, TimeProvider time, string bootId, bool rescued)
    {
        _database = database;
        Membership = new NetworkMembershipStore(database, time);
        Sequence = new SequenceNumberStore(database, new SequenceNumberFile(Path.Combine(folder, "sequence")));
        Writability = new StoreWritability(database, Sequence);
        OwnRecords = new OwnRecordFile(folder);
        Records = new GossipRecordStore(database);
        Models = new LocalModelFolderStore(database, time);
        Entries = new LocalCatalogueEntryStore(database);
        SurplusTimers = new SliceValueStore(database, MetaKey.Surplus);
        Donations = new DonationStore(database, Models, time);
        Offers = new OfferStore(database);
        ImportHashes = new ImportHashCache(database, time);
        Peers = new KnownPeerStore(database);
        Reputation = new PeerReputationStore(database);
        Limits = new RateLimitRuleStore(database);
        Values = new StoredValues(database);
        TestRestores = new TestRestoreHistoryStore(database);
        CopyHistory = new ReplicaCountHistoryStore(database);
        History = new EventHistoryStore(database, time);
        TrafficHistory = new TrafficHistoryStore(database, time);
        Scrubs = new ScrubStateStore(database, time);
        Deadlines = new JumpResistantClock(database, time);
        Trash = new SliceTrashStore(database, time, Deadlines);
        Absences = new AbsenceHistoryStore(database);
        Declines = new ModelDeclineRuleStore(database);
        Lifetimes = new PeerChurnStatisticsStore(database);
        Audits = new AuditResultStore(database);
        Pins = new PinnedModelStore(database);
        Unshared = new UnsharedModelStore(database);
        Notifications = new NotificationStore(database);
        Content = new ContentAddressedStore(folder);
        ClosedCleanly = database.GetMeta(MetaKey.ClosedCleanly) != 0;
        LastRecovery = CorruptDatabaseRecovery.Read(database);
        WasRebuilt = rescued && LastRecovery is { CopyMs: null };
        RecentModels = new RecentModelsFile(this, database.FilePath);
        if (rescued) RecentModels.Restore(LastRecovery?.CopyMs);
        database.SetChangeCallbacks(OnRowChanged, key => RequestBackupIf(MetaKey.IsKept(key, Kept.InLocalCopy)));
        MarkClean(0);
        SuspectSliceCount =
            PowerCutRecovery.Run(database, ClosedCleanly, bootId, time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    /// <summary>Opens or creates the store in the state folder, which must exist.</summary>
    /// <remarks>A corrupt database is set aside and replaced with its backup; see <see cref="LastRecovery"/>.</remarks>
    /// <exception cref="DatabaseCorruptException">The database is corrupt and cannot be set aside.</exception>
    /// <exception cref="NodeStoreException">The database cannot be opened, or has a newer version.</exception>
    internal static NodeStore Open(string folder, TimeProvider time) =>
        Open(folder, time, PowerCutRecovery.ReadBootId());

    /// <summary>Opens or creates a store that continues in memory while its disk cannot be written.</summary>
    internal static NodeStore OpenForDaemon(string folder, TimeProvider time) =>
        Open(folder, time, PowerCutRecovery.ReadBootId(), mayUseMemory: true);

    /// <summary>
    /// Opens or creates the store, given the kernel's boot id. A changed id means that the system rebooted.
    /// </summary>
    internal static NodeStore Open(string folder, TimeProvider time, string bootId, bool mayUseMemory = false)
    {
        var (database, rescued) = OpenOrRescue(Path.Combine(folder, DatabaseName), time, mayUseMemory);
        try
        {
            return new NodeStore(database, folder, time, bootId, rescued);
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    /// <summary>Whether the previous run ended with <see cref="Dispose"/>; true on the first run.</summary>
    internal bool ClosedCleanly { get; }

    /// <summary>
    /// Number of model slices marked at startup for re-verification, because power may have failed soon after they were
    /// verified.
    /// </summary>
    internal int SuspectSliceCount { get; }

    /// <summary>Whether the database was rebuilt at startup without a backup, so the disks must be rescanned.</summary>
    internal bool WasRebuilt { get; }

    /// <summary>Details of the last recovery from corruption; null if there was none or it has been cleared.</summary>
    internal DatabaseRecoveryInfo? LastRecovery { get; private set; }

    /// <summary>Whether writes reach the disk.</summary>
    public StoreWritability Writability { get; }
    internal OwnRecordFile OwnRecords { get; }

    /// <summary>The network that this node belongs to.</summary>
    public NetworkMembershipStore Membership { get; }
    internal SequenceNumberStore Sequence { get; }
    internal GossipRecordStore Records { get; }

    /// <summary>The donated folders.</summary>
    public DonationStore Donations { get; }

    /// <summary>The folders that hold models, with their verified slices.</summary>
    public LocalModelFolderStore Models { get; }

    /// <summary>The entries of the models stored here, catalogued or not.</summary>
    public LocalCatalogueEntryStore Entries { get; }

    /// <summary>The local models to catalogue or propose.</summary>
    public OfferStore Offers { get; }

    /// <summary>The hashes with which an interrupted <c>add</c> resumes.</summary>
    public ImportHashCache ImportHashes { get; }
    internal KnownPeerStore Peers { get; }

    /// <inheritdoc cref="KnownPeerStore.HasOthers"/>
    public bool KnowsOtherNodes(NodeId self) => Peers.HasOthers(self);
    internal PeerReputationStore Reputation { get; }

    /// <summary>The recipients, and what each has been told.</summary>
    public NotificationStore Notifications { get; }
    internal RateLimitRuleStore Limits { get; }

    /// <summary>Single values, such as the node's name.</summary>
    public StoredValues Values { get; }
    internal TestRestoreHistoryStore TestRestores { get; }

    /// <summary>Each model's number of copies over time.</summary>
    public ReplicaCountHistoryStore CopyHistory { get; }

    /// <summary>The events that <c>history</c> lists.</summary>
    public EventHistoryStore History { get; }

    /// <summary>The traffic totals over time.</summary>
    public TrafficHistoryStore TrafficHistory { get; }

    /// <summary>When each slice was last read, and which are suspect.</summary>
    public ScrubStateStore Scrubs { get; }

    /// <summary>The released slices that have not been erased yet.</summary>
    public SliceTrashStore Trash { get; }

    /// <summary>The clock for deletions, which a wrong system time cannot advance.</summary>
    public JumpResistantClock Deadlines { get; }

    internal AbsenceHistoryStore Absences { get; }

    internal ModelDeclineRuleStore Declines { get; }

    /// <summary>How long peers have stayed in the network.</summary>
    public PeerChurnStatisticsStore Lifetimes { get; }
    internal AuditResultStore Audits { get; }

    /// <summary>The models that the owner has unshared.</summary>
    public UnsharedModelStore Unshared { get; }

    /// <summary>The models that the owner has pinned.</summary>
    public PinnedModelStore Pins { get; }

    internal SliceValueStore SurplusTimers { get; }
    internal RecentModelsFile RecentModels { get; }
    /// <summary>A number that increases with each change to <see cref="Offers"/>.</summary>
    internal int OffersVersion { get; private set; }
    /// <summary>Manifests and .torrent files by hash.</summary>
    public ContentAddressedStore Content { get; }

    /// <summary>
    /// Waits for a change to data that cannot be restored from the disks or from other nodes. Returns true immediately
    /// if there was one since the last successful wait, and false after <paramref name="timeout"/>.
    /// </summary>
    internal Task<bool> WaitForIrreplaceableChangeAsync(TimeSpan timeout, CancellationToken cancellation) =>
        _irreplaceableChanged.WaitAsync(timeout, cancellation);

    /// <summary>The size of the database, and so of its backup.</summary>
    internal long DatabaseBytes => _database.GetBytes();

    /// <summary>Makes and verifies a backup, then replaces the old one. Does not block reads or writes.</summary>
    /// <exception cref="DatabaseCorruptException">The database is corrupt.</exception>
    /// <exception cref="NodeStoreException">There is not enough free space, or the write failed.</exception>
    internal void SaveBackup(CancellationToken cancellation) => DatabaseBackup.Save(_database, cancellation);

    /// <summary>Clears <see cref="LastRecovery"/>, which ends the warning, and deletes the corrupt files.</summary>
    internal void ClearLastRecovery()
    {
        CorruptDatabaseRecovery.Clear(_database);
        LastRecovery = null;
    }

    /// <summary>Records a clean shutdown and closes the file.</summary>
    public void Dispose()
    {
        if (_disposed) return;
        _disposed = true;
        try
        {
            Deadlines.Flush();
            MarkClean(1);
            History.Save();
            Writability.TryResume();
        }
        catch (NodeStoreException)
        {
            // The next start treats this as a crash, which is correct because the last write failed.
        }
        finally
        {
            _database.Dispose();
            _irreplaceableChanged.Dispose();
        }
    }

    private static (Database Database, bool Rescued) OpenOrRescue(string path, TimeProvider time, bool mayUseMemory)
    {
        try
        {
            if (CorruptDatabaseRecovery.IsLost(path))
                throw new DatabaseCorruptException(path, "the file is missing or empty");
            return (Database.Open(path, mayUseMemory), false);
        }
        catch (DatabaseCorruptException damage)
        {
            CorruptDatabaseRecovery.Run(path, damage, time.GetUtcNow().ToUnixTimeMilliseconds());
            return (Database.Open(path, mayUseMemory), true);
        }
    }

    private void OnRowChanged(string table, SqliteRowChange change)
    {
        if (table == "offer") OffersVersion++;
        // A new model needs no backup: it is found again through its disk or RecentModelsFile.
        var isModelRemoved = table == "local_model" && change == SqliteRowChange.Deleted;
        RequestBackupIf(isModelRemoved || DatabaseSchema.Tables.GetValueOrDefault(table).HasFlag(Kept.InLocalCopy));
    }

    private void RequestBackupIf(bool isIrreplaceable)
    {
        if (isIrreplaceable && _irreplaceableChanged.CurrentCount == 0) _irreplaceableChanged.Release();
    }

    private void MarkClean(int clean) => _database.SetMeta(MetaKey.ClosedCleanly, clean);
}
