namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A node's persistent state: one SQLite file and a content folder. Synchronous; every write is on disk before it
/// returns. Thread-safe, but limited to one process at a time by the state folder's lock.
/// </summary>
internal sealed class NodeStore : IDisposable
{
    /// <summary>Name of the database file in the state folder.</summary>
    public const string DatabaseName = "weightswarm.db";

    /// <summary>The key in the <c>meta</c> table that records whether the last run shut down cleanly.</summary>
    internal const string CleanKey = "closed_cleanly";

    /// <summary>Tables whose data cannot be restored from the disks or from other nodes.</summary>
    private static readonly HashSet<string> _irreplaceableTables =
    [
        "membership", "invite_peer", "donation", "donation_deadline", "drain", "label", "limit_rule", "decline_rule",
        "local_model", "local_entry", "offer", "offer_restriction", "receiver",
    ];

    private readonly Database _database;
    private readonly SemaphoreSlim _irreplaceableChanged = new(1);
    private bool _disposed;

    private NodeStore(Database database, string folder, TimeProvider time, string bootId, bool rescued)
    {
        _database = database;
        Membership = new MembershipStore(database, time);
        Sequence = new SequenceStore(database, new SequenceMark(Path.Combine(folder, "sequence")));
        Records = new RecordStore(database);
        Donations = new DonationStore(database);
        Models = new LocalModelStore(database, time);
        Entries = new LocalEntryStore(database);
        Offers = new OfferStore(database);
        Ingest = new IngestStore(database, time);
        Peers = new PeerStore(database);
        Reputation = new ReputationStore(database);
        Limits = new LimitStore(database);
        Labels = new LabelStore(database);
        Drills = new DrillStore(database);
        CopyHistory = new CopyHistoryStore(database);
        Scrubs = new ScrubStore(database, time);
        Deadlines = new DeadlineClock(database, time);
        Trash = new TrashStore(database, time, Deadlines);
        Drain = new DrainStore(database);
        Pause = new PauseStore(database);
        UploadTotal = new UploadTotalStore(database);
        Shortages = new ShortageStore(database);
        Declines = new DeclineStore(database);
        Lifetimes = new LifetimeStore(database);
        Audits = new AuditStore(database);
        Unshared = new UnsharedStore(database);
        ConfiguredDonations = new ConfiguredDonationStore(database);
        Notices = new NoticeStore(database);
        Content = new ContentStore(folder);
        ClosedCleanly = database.Read(
            session => session.GetMeta(CleanKey)) != 0;
        Rescue = DatabaseRescue.Read(database);
        WasRebuilt = rescued && Rescue is { CopyMs: null };
        database.SetChangeCallback(OnRowChanged);
        MarkClean(0);
        SuspectSliceCount =
            PowerCutRecovery.Run(database, ClosedCleanly, bootId, time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    /// <summary>Opens or creates the store in the state folder, which must exist.</summary>
    /// <remarks>A corrupt database is set aside and replaced with its backup; see <see cref="Rescue"/>.</remarks>
    /// <exception cref="StoreCorruptException">The database is corrupt and cannot be set aside.</exception>
    /// <exception cref="StoreException">The database cannot be opened, or has a newer version.</exception>
    public static NodeStore Open(string folder, TimeProvider time) => Open(folder, time, PowerCutRecovery.ReadBootId());

    /// <summary>Opens or creates the node's database with an explicit kernel boot id, which detects reboots.</summary>
    internal static NodeStore Open(string folder, TimeProvider time, string bootId)
    {
        var (database, rescued) = OpenOrRescue(Path.Combine(folder, DatabaseName), time);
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
    public bool ClosedCleanly { get; }

    /// <summary>
    /// Number of slices marked at startup for re-verification, because power may have failed soon after they were
    /// verified.
    /// </summary>
    public int SuspectSliceCount { get; }

    /// <summary>
    /// Whether this start rebuilt the database without a backup, so that the disks must be rescanned.
    /// </summary>
    public bool WasRebuilt { get; }

    /// <summary>Details of the last recovery from corruption; null if there was none or it has been cleared.</summary>
    public StoreRescue? Rescue { get; private set; }

    /// <summary>The node's network membership.</summary>
    public MembershipStore Membership { get; }
    /// <summary>Sequence numbers for the signed records that this node publishes.</summary>
    public SequenceStore Sequence { get; }
    /// <summary>The signed gossip records that this node has accepted.</summary>
    public RecordStore Records { get; }
    /// <summary>The folders whose disk space is donated to the network.</summary>
    public DonationStore Donations { get; }
    /// <summary>Local model folders and their verified slices.</summary>
    public LocalModelStore Models { get; }
    /// <summary>The catalogue entries of the models on this node.</summary>
    public LocalEntryStore Entries { get; }
    /// <summary>The models that this node offers to its network.</summary>
    public OfferStore Offers { get; }
    /// <summary>Cached file hashes from an unfinished <c>add</c> command.</summary>
    public IngestStore Ingest { get; }
    /// <summary>The peers to dial at startup.</summary>
    public PeerStore Peers { get; }
    /// <summary>This node's first-hand reputation data on other nodes.</summary>
    public ReputationStore Reputation { get; }
    /// <summary>The disk space donations created from the configuration file.</summary>
    public ConfiguredDonationStore ConfiguredDonations { get; }
    /// <summary>The recipients of problem notifications.</summary>
    public NoticeStore Notices { get; }
    /// <summary>The owner's bandwidth limits.</summary>
    public LimitStore Limits { get; }
    /// <summary>The node's failure domain labels.</summary>
    public LabelStore Labels { get; }
    /// <summary>Test restore results.</summary>
    public DrillStore Drills { get; }
    /// <summary>The replica count history of each model.</summary>
    public CopyHistoryStore CopyHistory { get; }
    /// <summary>The times and results of scrubs (periodic re-verification of local data).</summary>
    public ScrubStore Scrubs { get; }
    /// <summary>Slices that the node has given up but not yet deleted from disk.</summary>
    public TrashStore Trash { get; }
    /// <summary>The clock for deletion deadlines and the trash retention period.</summary>
    internal DeadlineClock Deadlines { get; }

    /// <summary>The owner's request to move all replicas off this node.</summary>
    public DrainStore Drain { get; }
    /// <summary>The owner's pause request.</summary>
    public PauseStore Pause { get; }

    /// <summary>The node's upload total.</summary>
    public UploadTotalStore UploadTotal { get; }
    /// <summary>How long each of the owner's volumes has been short of free space.</summary>
    public ShortageStore Shortages { get; }
    /// <summary>The owner's rules for which models not to host.</summary>
    public DeclineStore Declines { get; }
    /// <summary>Node lifetime statistics.</summary>
    public LifetimeStore Lifetimes { get; }
    /// <summary>The results of this node's audits of others.</summary>
    public AuditStore Audits { get; }
    /// <summary>The models that this node has stopped sharing.</summary>
    public UnsharedStore Unshared { get; }
    /// <summary>Manifests and .torrent files by hash.</summary>
    public ContentStore Content { get; }

    /// <summary>
    /// Waits for a change to data that cannot be restored from the disks or from other nodes, counting changes since
    /// the last successful wait. Returns false after <paramref name="timeout"/>.
    /// </summary>
    public Task<bool> WaitForIrreplaceableChangeAsync(TimeSpan timeout, CancellationToken cancellation) =>
        _irreplaceableChanged.WaitAsync(timeout, cancellation);

    /// <summary>
    /// Replaces the database backup with a new one, if that is intact. Reads and writes continue meanwhile.
    /// </summary>
    /// <exception cref="StoreCorruptException">The database is corrupt.</exception>
    /// <exception cref="StoreException">There is not enough free space, or the write failed.</exception>
    public void SaveBackup(CancellationToken cancellation) => DatabaseBackup.Save(_database, cancellation);

    /// <summary>
    /// Clears the record of a database recovery and deletes the corrupt file. Called once the recovery has been
    /// reported to the owner for long enough.
    /// </summary>
    public void ClearRescue()
    {
        DatabaseRescue.Clear(_database);
        Rescue = null;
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
        }
        catch (StoreException)
        {
            // The next start treats this as a crash, which is correct because the last write failed.
        }
        finally
        {
            _database.Dispose();
            _irreplaceableChanged.Dispose();
        }
    }

    private static (Database Database, bool Rescued) OpenOrRescue(string path, TimeProvider time)
    {
        try
        {
            if (DatabaseRescue.IsLost(path)) throw new StoreCorruptException(path, "the file is missing or empty");
            return (Database.Open(path), false);
        }
        catch (StoreCorruptException damage)
        {
            DatabaseRescue.Run(path, damage, time.GetUtcNow().ToUnixTimeMilliseconds());
            return (Database.Open(path), true);
        }
    }

    // Ignore updates to local_model rows, where the engine frequently saves its resume data.
    private void OnRowChanged(string table, RowChange change)
    {
        if (!_irreplaceableTables.Contains(table) || table == "local_model" && change == RowChange.Changed) return;
        if (_irreplaceableChanged.CurrentCount == 0) _irreplaceableChanged.Release();
    }

    private void MarkClean(int clean) => _database.Write(session => session.SetMeta(CleanKey, clean));
}
