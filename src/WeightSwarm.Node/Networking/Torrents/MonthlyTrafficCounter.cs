using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>This month's traffic and its cap.</summary>
/// <param name="Bytes">Bytes sent and received, including gossip, the DHT and packet headers.</param>
/// <param name="RelayedBytes">Bytes forwarded for other nodes, each counted once.</param>
/// <param name="CapBytes">The cap; 0 if there is none.</param>
/// <param name="ResetsAt">The start of next month, in local time.</param>
public sealed record MonthlyUsage(long Bytes, long RelayedBytes, long CapBytes, DateTimeOffset ResetsAt)
{
    private const long MinTailRate = 16_000, MaxTailRate = 2_000_000;

    /// <summary>Whether a cap is set and used up.</summary>
    public bool IsCapReached => CapBytes > 0 && Bytes >= CapBytes;

    /// <summary>
    /// The rate limit, in bytes per second each way, that prevents overshooting the monthly cap; 0 for none. It allows
    /// a quarter of the remaining bytes per second, because traffic is measured every second and libtorrent may send
    /// three seconds' worth in one burst. It has a minimum, so that transfers do reach the cap.
    /// </summary>
    public int MaxRate => GetRateFor(CapBytes - Bytes);

    /// <summary>The part of <see cref="Bytes"/> that was moved for outsiders.</summary>
    public long OutsiderBytes { get; init; }

    /// <summary>Whether outsiders have had half of the cap, or only its last quarter is left.</summary>
    public bool IsOutsiderShareUsed => CapBytes > 0 && OutsiderBytesLeft <= 0;

    /// <summary>As <see cref="MaxRate"/>, for the outsiders' share of the cap.</summary>
    internal int MaxOutsiderRate => GetRateFor(OutsiderBytesLeft);

    private long OutsiderBytesLeft => Math.Min(CapBytes / 2 - OutsiderBytes, CapBytes - CapBytes / 4 - Bytes);

    private int GetRateFor(long bytesLeft) => CapBytes == 0 || bytesLeft / 4 >= int.MaxValue ? 0
        : (int)Math.Max(bytesLeft / 4, Math.Clamp(CapBytes / 100, MinTailRate, MaxTailRate));
}

/// <summary>
/// Counts the traffic of the calendar month in local time, across restarts. If the clock jumps to another month and
/// back, counting continues from the earlier total plus the traffic since the jump. Thread-safe.
/// </summary>
public sealed class MonthlyTrafficCounter
{
    // Each save may wake a sleeping disk, so small amounts wait for the periodic one.
    private const long MinUnsavedBytes = 1_000_000, MinSaveIntervalMs = 10_000;
    private const long DayMs = 86_400_000;

    private readonly Lock _lock = new(), _saveLock = new();
    private readonly StoredValues _values;
    private readonly LiveSettings _settings;
    private readonly RelayStatistics _relay;
    private readonly Clock _clock;
    private MonthlyTrafficState _state, _saved;
    private long? _cliCap;
    private long _dataBytes, _wireBytes, _relayedBytes, _savedDataBytes, _savedMs;

    /// <summary>Loads the month's stored total.</summary>
    public MonthlyTrafficCounter(NodeStore store, LiveSettings settings, RelayStatistics relay, Clock clock)
    {
        (_values, _settings, _relay, _clock) = (store.Values, settings, relay, clock);
        _cliCap = _values.TrafficCap.Get();
        _state = _saved = _values.MonthlyTraffic.Get()
            ?? new MonthlyTrafficState(new MonthTraffic(GetMonth(clock.Time.GetLocalNow()), 0, 0), null, 0);
    }

    /// <summary>Raised synchronously by the call that reaches the monthly traffic cap.</summary>
    internal event Action? CapReached;

    /// <summary>The monthly cap in bytes set through the CLI, overriding the setting; 0: no cap, null: unset.</summary>
    public long? CliCap
    {
        get
        {
            lock (_lock) return _cliCap;
        }
    }

    private long Cap => _cliCap ?? _settings.Latest.GetAll<long>(SettingTable.MonthlyTraffic).FirstOrDefault();

    /// <summary>Returns the traffic of the current calendar month.</summary>
    public MonthlyUsage GetUsage()
    {
        lock (_lock)
        {
            var now = Update(0);
            var next = now.Year == 9999 ? now.Date : new DateTime(now.Year, now.Month, 1).AddMonths(1);
            return new MonthlyUsage(
                _state.Current.Bytes, _state.Current.RelayedBytes, Cap,
                new DateTimeOffset(next, _clock.Time.LocalTimeZone.GetUtcOffset(next)))
            {
                OutsiderBytes = _state.Current.OutsiderBytes,
            };
        }
    }

    /// <summary>Durably replaces <see cref="CliCap"/>.</summary>
    public void SetCliCap(long? bytes)
    {
        lock (_saveLock)
        {
            _values.TrafficCap.Save(bytes);
            lock (_lock) _cliCap = bytes;
        }
    }

    /// <summary>Counts model data that was uploaded or downloaded.</summary>
    internal void Add(long bytes) => Count(bytes, wireBytes: 0);

    /// <summary>Counts all traffic with other machines, given as the bytes since the daemon started.</summary>
    internal void AdvanceWireTo(long bytes) => Count(dataBytes: 0, bytes);

    /// <summary>Attributes bytes that <see cref="Add"/> also counts to outsiders.</summary>
    internal void AttributeToOutsiders(long bytes)
    {
        lock (_lock) Update(0, bytes);
    }

    /// <summary>Saves this month's traffic total if a crash would otherwise lose a significant part of it.</summary>
    internal void SaveIfDue()
    {
        lock (_saveLock)
        {
            var usage = GetUsage();
            var unsaved = Math.Abs(usage.Bytes - _saved.Current.Bytes);
            var isSignificantForCap = usage.CapBytes > 0
                && (unsaved > usage.CapBytes / 100 || (usage.IsCapReached && _saved.Current.Bytes < usage.CapBytes));
            // Gossip and the DHT never stop, so only model data makes a save due without a cap.
            var hasUnsavedData = Interlocked.Read(ref _dataBytes) - _savedDataBytes >= MinUnsavedBytes;
            if (isSignificantForCap || (hasUnsavedData && _clock.Now.MonotonicMs - _savedMs >= MinSaveIntervalMs))
                Save();
        }
    }

    /// <summary>Saves the total if it has changed. On a full disk it stays in memory until the next call.</summary>
    internal void Save()
    {
        lock (_saveLock)
        {
            MonthlyTrafficState state;
            long dataBytes;
            lock (_lock)
            {
                Update(0);
                (state, dataBytes) = (_state, _dataBytes);
            }
            if (state == _saved) return;
            _savedMs = _clock.Now.MonotonicMs;
            _values.MonthlyTraffic.Save(state);
            (_saved, _savedDataBytes) = (state, dataBytes);
        }
    }

    // The wire has the model data too, except what passes through a proxy on loopback. The larger total counts.
    private void Count(long dataBytes, long wireBytes)
    {
        lock (_lock)
        {
            var counted = Math.Max(_dataBytes, _wireBytes);
            (_dataBytes, _wireBytes) = (_dataBytes + dataBytes, Math.Max(_wireBytes, wireBytes));
            var bytes = Math.Max(_dataBytes, _wireBytes) - counted;
            Update(bytes);
            var (cap, total) = (Cap, _state.Current.Bytes);
            if (cap == 0 || total < cap || total - bytes >= cap) return;
        }
        CapReached?.Invoke();
    }

    private static int GetMonth(DateTimeOffset local) => local.Year * 12 + local.Month - 1;

    /// <summary>
    /// Rolls the total over if the month has changed, then adds <paramref name="bytes"/> and the bytes relayed since
    /// the last call. Returns the local time from which it took the month.
    /// </summary>
    private DateTimeOffset Update(long bytes, long outsiderBytes = 0)
    {
        var now = _clock.Time.GetLocalNow();
        var (current, previous, changedMs) = _state;
        var (month, nowMs) = (GetMonth(now), now.ToUnixTimeMilliseconds());
        if (month != current.Month)
            // Only a move forward starts a new total. After a move back, either time may be the wrong one.
            (current, previous, changedMs) = (
                previous?.Month == month ? previous
                : month > current.Month ? new MonthTraffic(month, 0, 0) : current with { Month = month },
                current, nowMs);
        // The clock was set back and has stayed there, so next month must start from zero when it really arrives.
        else if (previous?.Month == month + 1 && nowMs - changedMs > DayMs) previous = null;
        var relayed = _relay.Bytes - _relayedBytes;
        _relayedBytes += relayed;
        _state = new MonthlyTrafficState(
            current.Add(bytes, relayed, outsiderBytes), previous?.Add(bytes, relayed, outsiderBytes), changedMs);
        return now;
    }
}
