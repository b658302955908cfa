using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Reading;

/// <summary>The state of the download on which a read waits.</summary>
/// <param name="Peers">The number of connected peers.</param>
/// <param name="BytesPerSecond">The download rate.</param>
/// <param name="IdleMs">The time for which no data has arrived.</param>
/// <param name="ReceivedCorruptPiece">Whether a source recently sent a piece that failed its hash check.</param>
public readonly record struct FetchStatus(int Peers, long BytesPerSecond, long IdleMs, bool ReceivedCorruptPiece);

/// <summary>
/// Downloads the pieces that the reads of one model lack, with a temporary engine, and holds them until they have been
/// read. It carries out a <see cref="PieceSchedule"/> in a <see cref="PieceBufferFolder"/>. Thread-safe.
/// </summary>
internal sealed class PieceBuffer(ModelContent content, PieceBufferFolder folder, SwarmHandle swarm, Clock clock)
{
    // A program requests a model's files one after another, and reconnecting behind NAT takes seconds.
    private const long IdleLifetimeMs = 30_000;

    // Not at every poll, because the search for sources runs on the protocol state machine's thread.
    private const long SurveyIntervalMs = 1_000;

    /// <summary>
    /// Uploads are disabled, because pieces are dropped without the engine's knowledge. Peers stay connected while no
    /// piece is wanted. The second line makes the engine follow the priorities, instead of starting at random and then
    /// requesting up to 8 MiB of neighbouring pieces at a time.
    /// </summary>
    internal static readonly ImmutableArray<string> EngineSettings =
    [
        "unchoke_slots_limit=0", "allowed_fast_set_size=0", "close_redundant_connections=0",
        "initial_picker_threshold=0", "auto_sequential=0", "whole_pieces_threshold=0",
    ];

    private readonly Lock _lock = new();
    private readonly PieceSchedule _schedule = new(content.Metainfo.Pieces, content.Metainfo.PieceLength);
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (int Capacity, SliceSet Sourceless, long ExpiresAtMs) _survey = (1, SliceSet.Empty, long.MinValue);
    private FetchStatus _status;
    private Exception? _error;
    private long _idleSinceMs = clock.Now.MonotonicMs, _arrivedBytes, _fetchedBytes;
    private bool _isClosed;

    public FetchStatus Status
    {
        get
        {
            lock (_lock) return _status;
        }
    }

    /// <summary>Payload bytes received, including data that was discarded.</summary>
    public long FetchedBytes => Volatile.Read(ref _fetchedBytes);

    /// <summary>Adds a read; false if the buffer has closed.</summary>
    public bool TryJoin(PieceDownloadWindow window)
    {
        lock (_lock)
        {
            if (!_isClosed) _schedule.Add(window);
            return !_isClosed;
        }
    }

    public void Leave(PieceDownloadWindow window)
    {
        lock (_lock)
        {
            _schedule.Remove(window);
            _idleSinceMs = clock.Now.MonotonicMs;
        }
    }

    /// <inheritdoc cref="PieceSchedule.Complete"/>
    public void Complete(PieceDownloadWindow window, int piece)
    {
        lock (_lock) _schedule.Complete(window, piece);
    }

    /// <summary>Closes the buffer if it has had no read for a time. Returns whether it is closed.</summary>
    public bool CloseIfIdle(long forMs)
    {
        lock (_lock) return _isClosed |= _schedule.Windows.Count == 0 && clock.Now.MonotonicMs - _idleSinceMs >= forMs;
    }

    /// <summary>
    /// Reads one of the wanted pieces into a buffer; null if none arrives within the wait. The engine has verified it,
    /// and <paramref name="verifyAgain"/> guards against a fault of the state folder's disk.
    /// </summary>
    /// <exception cref="CommandException">The state folder's disk is full or faulty.</exception>
    public async Task<Piece?> ReadAsync(
        IReadOnlySet<int> wanted, byte[] into, bool verifyAgain, TimeSpan wait, CancellationToken cancellation)
    {
        var started = clock.Time.GetTimestamp();
        while (true)
        {
            var (found, changed) = Find(wanted);
            if (found is { } piece)
            {
                var bytes = into.AsMemory(0, (int)content.Metainfo.GetPieceBytes(piece));
                var isRead = await Task.Run(() => folder.TryRead(piece, bytes, verifyAgain), cancellation);
                // It may have been dropped meanwhile.
                lock (_lock)
                    if (!_schedule.Buffered.Contains(piece))
                        continue;
                return isRead ? new(piece, bytes)
                    : throw folder.CreateError("a piece is damaged or unreadable after writing", isNoSpace: false);
            }
            var left = wait - clock.Time.GetElapsedTime(started);
            if (left <= TimeSpan.Zero) return null;
            await changed.WaitAsync(left, clock.Time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Downloads until it is idle or cancelled, and removes its files. The reads get its errors.</summary>
    public async Task RunAsync(MemberFetchFactory members, bool usesOrigin, CancellationToken cancellation)
    {
        try
        {
            await using var fetch =
                await members.StartAsync(content, EngineSettings, GetNeededSlices, usesOrigin, cancellation);
            await new Download(this, fetch, clock).DownloadAsync(cancellation);
        }
        catch (Exception e)
        {
            lock (_lock)
            {
                _error = Disk.IsError(e) || e is TorrentEngineException
                    ? folder.CreateError(e.Message, Disk.Classify(e) == DiskError.Full) : e;
                _isClosed = true;
                _changed.SetResult();
            }
        }
        folder.Dispose();
    }

    private (int? Piece, Task Changed) Find(IReadOnlySet<int> wanted)
    {
        lock (_lock)
        {
            if (_error is not null) throw _error;
            return (_schedule.Buffered.Where(wanted.Contains).Min(piece => (int?)piece), _changed.Task);
        }
    }

    private List<int> ListNeeded()
    {
        lock (_lock) return [.. _schedule.Windows.SelectMany(window => window.Needed.Where(window.IsWanted))];
    }

    private bool HasUnorderedRead()
    {
        lock (_lock) return _schedule.Windows.Any(window => !window.IsInOrder);
    }

    private SliceSet GetNeededSlices() => SliceSet.Create(ListNeeded().Select(content.Entry.GetSliceIndex).Distinct());

    private async Task<TorrentSpec> CreateSpecAsync(CancellationToken cancellation)
    {
        bool[] buffered;
        lock (_lock) buffered = _schedule.Restart();
        var plan = await PlanAsync(cancellation);
        return new()
        {
            Metainfo = content.Metainfo.ToEngineBytes(),
            SaveFolder = folder.Path,
            PiecePriorities = plan.Priorities,
            VerifiedPieces = buffered,
            // The engine would pick at random from a restore's large window. Ordered reads take turns by priority.
            Sequential = HasUnorderedRead(),
        };
    }

    /// <summary>Hands the pieces that the engine has verified to the reads.</summary>
    private async Task CollectAsync(ITorrentEngine engine, string key, CancellationToken cancellation)
    {
        if (await engine.GetPiecesAsync(key, cancellation) is not { } verified) return;
        List<int> arrived;
        lock (_lock) arrived = _schedule.ListArrived(verified);
        if (arrived.Count == 0) return;
        try
        {
            await engine.FlushAsync(key, cancellation);
        }
        catch (TorrentEngineException)
        {
            // A file error occurred, which the engine's next status reports.
            return;
        }
        _arrivedBytes += arrived.Sum(content.Metainfo.GetPieceBytes);
        lock (_lock)
        {
            arrived.ForEach(_schedule.AddArrived);
            _changed.SetResult();
            _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private async Task<BufferPlan> PlanAsync(CancellationToken cancellation)
    {
        if (clock.Now.MonotonicMs >= _survey.ExpiresAtMs)
        {
            var model = content.Entry.ModelId;
            var snapshot = await swarm.GetSourceSnapshotAsync(model, cancellation);
            _survey = (
                folder.Reserve(_schedule.Buffered.Count, ListNeeded()),
                ModelSourceFinder.GetSlicesWithoutSource(snapshot, model), clock.Now.MonotonicMs + SurveyIntervalMs);
            var groups = ModelSourceFinder.GroupSlicesBySources(snapshot, model);
            lock (_lock)
                foreach (var window in _schedule.Windows)
                    window.SourceGroups = groups;
        }
        BufferPlan plan;
        lock (_lock) plan = _schedule.Plan(_survey.Capacity, _survey.Sourceless);
        foreach (var piece in plan.Dropped) folder.Drop(piece);
        return plan;
    }

    private void Publish(FetchStatus status, long fetchedBytes)
    {
        lock (_lock) _status = status;
        Volatile.Write(ref _fetchedBytes, fetchedBytes);
    }

    private CommandException CreateError(TorrentFileError error) => folder.CreateError(error.Message, error.NoSpace);

    private sealed class Download(PieceBuffer buffer, TorrentFetch fetch, Clock clock)
        : TorrentDownloadLoop(fetch, clock)
    {
        private byte[] _priorities = [];

        protected override TimeSpan PollInterval => TimeSpan.FromMilliseconds(50);

        protected override VerifiedPieceFile? SavedPieces => null;

        protected override long? ForwardedBytes => buffer._arrivedBytes;

        protected override bool MustAddAgain => buffer._schedule.NeedsRestart;

        // Each read decides how long it waits.
        public Task<bool> DownloadAsync(CancellationToken cancellation) => RunAsync(TimeSpan.MaxValue, cancellation);

        protected override Task<TorrentSpec> CreateSpecAsync(CancellationToken cancellation)
        {
            _priorities = [];
            return buffer.CreateSpecAsync(cancellation);
        }

        protected override async Task<bool> OnStatusAsync(
            string key, TorrentStatus status, CancellationToken cancellation)
        {
            buffer.Publish(new(Peers, status.DownloadBytesPerSecond, SilentMs, ReceivedCorruptPiece), FetchedBytes);
            if (status.State == TorrentState.Checking) return false;
            await buffer.CollectAsync(Engine, key, cancellation);
            var plan = await buffer.PlanAsync(cancellation);
            if (!plan.Priorities.AsSpan().SequenceEqual(_priorities))
                await Engine.SetPiecePrioritiesAsync(key, _priorities = plan.Priorities, cancellation);
            return buffer.CloseIfIdle(IdleLifetimeMs);
        }

        protected override Exception CreateError(TorrentFileError error) => buffer.CreateError(error);
    }
}
