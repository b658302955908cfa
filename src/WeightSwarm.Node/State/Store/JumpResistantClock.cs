namespace WeightSwarm.Node.State.Store;

/// <summary>
/// A clock that is protected against wrong system time, for deadlines that delete data: those that the owner sets, and
/// the trash retention period. It follows the wall clock, but ignores a jump (or downtime, which looks the same) until
/// peers confirm the new time. A wrong clock can therefore delay a deletion but not bring it forward. All values are
/// milliseconds. Thread-safe.
/// </summary>
public sealed class JumpResistantClock
{
    private const string Deadlines =
        "(SELECT deadline_ms FROM drain UNION ALL SELECT deadline_ms FROM donation_deadline)";
    private const long ToleranceMs = 60_000, SaveIntervalMs = 600_000;

    private readonly Lock _lock = new();
    private readonly Database _database;
    private readonly TimeProvider _time;
    private long _nowMs, _timestamp;
    private (long NowMs, long? ConfirmedOffsetMs) _saved;
    private bool _isConfirmed;

    // The wall clock minus this clock: at present, and when peers confirmed the wall clock.
    private long _offsetMs;
    private long? _confirmedOffsetMs;

    internal JumpResistantClock(Database database, TimeProvider time)
    {
        (_database, _time, _timestamp) = (database, time, time.GetTimestamp());
        var (savedMs, confirmed) = database.Read(
            session => (session.GetMeta(MetaKey.DeadlineClock), session.GetMeta(MetaKey.DeadlineClockOffset)));
        // Without a saved reading, the stored times are plain Unix times.
        (_nowMs, _confirmedOffsetMs) =
            savedMs is { } ms && HasTimersAfter(long.MinValue) ? (ms, confirmed) : (WallMs, 0);
    }

    private long WallMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Returns this clock's time, as used by stored deadlines: Unix milliseconds minus the ignored jumps.
    /// </summary>
    internal long Read()
    {
        lock (_lock)
        {
            var (wallMs, timestamp) = (WallMs, _time.GetTimestamp());
            var expectedMs = _nowMs + (long)_time.GetElapsedTime(_timestamp, timestamp).TotalMilliseconds;
            if (Math.Abs(wallMs - _offsetMs - expectedMs) > ToleranceMs)
                (_offsetMs, _isConfirmed) = (wallMs - expectedMs, false);
            (_nowMs, _timestamp) = (wallMs - _offsetMs, timestamp);
            return _nowMs;
        }
    }

    /// <summary>
    /// Saves and returns this clock's current time, from which a new deletion deadline is measured. Call outside a
    /// database transaction.
    /// </summary>
    /// <exception cref="NodeStoreException">The reading cannot be saved.</exception>
    public long StartTimer()
    {
        lock (_lock)
        {
            Read();
            // Earlier downtime that is confirmed later must not shorten this timer.
            _confirmedOffsetMs = _isConfirmed ? _offsetMs : null;
            Save();
            return _nowMs;
        }
    }

    /// <summary>
    /// Converts this clock's time to Unix milliseconds for display; at least 1, so that it never looks unset.
    /// </summary>
    public long? ToUnixMs(long? storedMs)
    {
        lock (_lock)
        {
            Read();
            return storedMs is { } ms ? Math.Max(1, ms + _offsetMs) : null;
        }
    }

    /// <summary>
    /// If peers confirm the system time, advances this clock by the jumps that it has ignored. Periodically calls
    /// <see cref="Flush"/>.
    /// </summary>
    /// <param name="confirmedUnixMs">The wall clock reading that peers agree with; null if they do not.</param>
    /// <exception cref="NodeStoreException">The reading cannot be saved.</exception>
    internal void Update(long? confirmedUnixMs)
    {
        lock (_lock)
        {
            var wallMs = Read() + _offsetMs;
            _isConfirmed = confirmedUnixMs is { } confirmed && Math.Abs(wallMs - confirmed) <= ToleranceMs;
            if (_isConfirmed)
            {
                _confirmedOffsetMs ??= _offsetMs;
                _offsetMs = Math.Min(_offsetMs, _confirmedOffsetMs.Value);
                _nowMs = wallMs - _offsetMs;
            }
            if (_nowMs - _saved.NowMs >= SaveIntervalMs || _confirmedOffsetMs != _saved.ConfirmedOffsetMs) Flush();
        }
    }

    /// <summary>Saves the current time if a deadline is pending, so that a restart continues from it.</summary>
    /// <exception cref="NodeStoreException">The reading cannot be saved.</exception>
    internal void Flush()
    {
        lock (_lock)
        {
            Read();
            if (HasTimersAfter(_saved.NowMs)) Save();
        }
    }

    private bool HasTimersAfter(long ms) => _database.Read(session => session.Scalar(
        $"SELECT EXISTS (SELECT 1 FROM local_trash) OR EXISTS (SELECT 1 FROM {Deadlines} WHERE deadline_ms > $ms)",
        ("$ms", ms))) == 1;

    private void Save()
    {
        _database.Write(session => session.SetMeta(MetaKey.DeadlineClock, _nowMs)
            + session.SetMeta(MetaKey.DeadlineClockOffset, _confirmedOffsetMs));
        _saved = (_nowMs, _confirmedOffsetMs);
    }
}
