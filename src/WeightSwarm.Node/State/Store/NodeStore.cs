namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Everything that a node keeps between runs: one SQLite file and a folder of content. Synchronous; every write is on
/// disk before it returns. May be called from any thread; one process at a time (see StateFolder's lock).
/// </summary>
internal sealed class NodeStore : IDisposable
{
    /// <summary>Name of the database file in the state folder.</summary>
    public const string DatabaseName = "weightswarm.db";

    /// <summary>Of the value that says whether the last run ended by its own will.</summary>
    internal const string CleanKey = "closed_cleanly";

    /// <summary>Tables with what neither the disks nor other nodes can give back.</summary>
    private static readonly HashSet<string> OwnersTables =
    [
        "membership", "invite_peer", "donation", "donation_deadline", "drain", "label", "limit_rule", "decline_rule",
        "local_model", "local_entry", "offer", "offer_restriction", "receiver",
    ];

    private readonly Database _database;
    private readonly SemaphoreSlim _ownersChange = new(1);
    private bool _disposed;

    private NodeStore(Database database, string folder, TimeProvider time, string boot, bool rescued)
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
        Given = new GivenStore(database);
        Shortages = new ShortageStore(database);
        Declines = new DeclineStore(database);
        Lifetimes = new LifetimeStore(database);
        Audits = new AuditStore(database);
        Unshared = new UnsharedStore(database);
        ConfiguredDonations = new ConfiguredDonationStore(database);
        Notices = new NoticeStore(database);
        Content = new ContentStore(folder);
        ClosedCleanly = database.Read(
            session => session.Scalar("SELECT value FROM meta WHERE key = $key", ("$key", CleanKey))) != 0;
        Rescue = DatabaseRescue.Read(database);
        IsAnew = rescued && Rescue is { CopyMs: null };
        database.OnChange(Changed);
        MarkClean(0);
        InDoubt = PowerCut.Consider(database, ClosedCleanly, boot, time.GetUtcNow().ToUnixTimeMilliseconds());
    }

    /// <summary>Opens or creates the store in the state folder, which must exist.</summary>
    /// <remarks>A damaged database is set aside, and its copy takes its place: see <see cref="Rescue"/>.</remarks>
    /// <exception cref="StoreCorruptException">The database is damaged, and cannot be set aside.</exception>
    /// <exception cref="StoreException">It cannot be opened, or is of a newer version.</exception>
    public static NodeStore Open(string folder, TimeProvider time) => Open(folder, time, PowerCut.BootOfSystem());

    /// <summary>The same, in a run of the system that has another name.</summary>
    internal static NodeStore Open(string folder, TimeProvider time, string boot)
    {
        var (database, rescued) = OpenOrRescue(Path.Combine(folder, DatabaseName), time);
        try
        {
            return new NodeStore(database, folder, time, boot, rescued);
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    /// <summary>Whether the run before this one ended by <see cref="Dispose"/> (or there was none).</summary>
    public bool ClosedCleanly { get; }

    /// <summary>
    /// Slices that were withdrawn by this start and are read again, because the power may have failed soon after they
    /// were verified.
    /// </summary>
    public int InDoubt { get; }

    /// <summary>Whether this start made the database anew, since there was no copy: what it knew of the disks has to be
    /// found there.</summary>
    public bool IsAnew { get; }

    /// <summary>How the database was rescued after damage; null when it was not, or that is long ago.</summary>
    public StoreRescue? Rescue { get; private set; }

    /// <summary>Which network the node belongs to.</summary>
    public MembershipStore Membership { get; }
    /// <summary>Sequence numbers of own records.</summary>
    public SequenceStore Sequence { get; }
    /// <summary>The accepted records.</summary>
    public RecordStore Records { get; }
    /// <summary>The list of donations.</summary>
    public DonationStore Donations { get; }
    /// <summary>Which model files lie where, and what of them is verified.</summary>
    public LocalModelStore Models { get; }
    /// <summary>The entries of the models on this node.</summary>
    public LocalEntryStore Entries { get; }
    /// <summary>The models that this node offers to its network.</summary>
    public OfferStore Offers { get; }
    /// <summary>What an unfinished <c>add</c> has hashed.</summary>
    public IngestStore Ingest { get; }
    /// <summary>Whom to dial after a start.</summary>
    public PeerStore Peers { get; }
    /// <summary>What this node knows of others by its own experience.</summary>
    public ReputationStore Reputation { get; }
    /// <summary>What was donated because the configuration says so.</summary>
    public ConfiguredDonationStore ConfiguredDonations { get; }
    /// <summary>Who is told of troubles.</summary>
    public NoticeStore Notices { get; }
    /// <summary>The owner's bandwidth limits.</summary>
    public LimitStore Limits { get; }
    /// <summary>What the owner says of the node.</summary>
    public LabelStore Labels { get; }
    /// <summary>How trial restores ended.</summary>
    public DrillStore Drills { get; }
    /// <summary>How many copies each model had.</summary>
    public CopyHistoryStore CopyHistory { get; }
    /// <summary>When own data was read again, and what was found.</summary>
    public ScrubStore Scrubs { get; }
    /// <summary>What was given up and not deleted yet.</summary>
    public TrashStore Trash { get; }
    /// <summary>The clock of deadlines and of the trash.</summary>
    internal DeadlineClock Deadlines { get; }

    /// <summary>Whether the node drains.</summary>
    public DrainStore Drain { get; }
    /// <summary>Whether the owner has paused the node.</summary>
    public PauseStore Pause { get; }

    /// <summary>How much the node has given.</summary>
    public GivenStore Given { get; }
    /// <summary>For how long owners have lacked room.</summary>
    public ShortageStore Shortages { get; }
    /// <summary>Which models the owner declines.</summary>
    public DeclineStore Declines { get; }
    /// <summary>How long nodes stay.</summary>
    public LifetimeStore Lifetimes { get; }
    /// <summary>What audits of others found.</summary>
    public AuditStore Audits { get; }
    /// <summary>Models in which this node's part was ended.</summary>
    public UnsharedStore Unshared { get; }
    /// <summary>Manifests and .torrents by hash.</summary>
    public ContentStore Content { get; }

    /// <summary>
    /// Answers true once something has changed that only this database has, since the last answer; false after
    /// <paramref name="most"/>.
    /// </summary>
    public Task<bool> OwnersChangeAsync(TimeSpan most, CancellationToken cancellation) =>
        _ownersChange.WaitAsync(most, cancellation);

    /// <summary>
    /// Replaces the copy of the database by a new one, if that is sound. Reads and writes go on meanwhile.
    /// </summary>
    /// <exception cref="StoreCorruptException">The database is damaged.</exception>
    /// <exception cref="StoreException">There is no room, or the disk refuses.</exception>
    public void SaveCopy(CancellationToken cancellation) => DatabaseCopy.Save(_database, cancellation);

    /// <summary>The owner has been told of the rescue for long enough: the damaged file is deleted.</summary>
    public void EndRescue()
    {
        DatabaseRescue.Forget(_database);
        Rescue = null;
    }

    /// <summary>Records the clean end and closes the file.</summary>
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
            // The next start then treats this end as a crash, which is right: the last write failed.
        }
        finally
        {
            _database.Dispose();
            _ownersChange.Dispose();
        }
    }

    private static (Database Database, bool Rescued) OpenOrRescue(string path, TimeProvider time)
    {
        try
        {
            if (DatabaseRescue.IsLost(path)) throw new StoreCorruptException(path, "it is gone or empty");
            return (Database.Open(path), false);
        }
        catch (StoreCorruptException damage)
        {
            DatabaseRescue.Run(path, damage, time.GetUtcNow().ToUnixTimeMilliseconds());
            return (Database.Open(path), true);
        }
    }

    // The engine saves its state in a model's row again and again: that is no news.
    private void Changed(string table, RowChange change)
    {
        if (!OwnersTables.Contains(table) || table == "local_model" && change == RowChange.Changed) return;
        if (_ownersChange.CurrentCount == 0) _ownersChange.Release();
    }

    private void MarkClean(int clean) => _database.Write(
        "INSERT OR REPLACE INTO meta (key, value) VALUES ($key, $clean)", ("$key", CleanKey), ("$clean", clean));
}
