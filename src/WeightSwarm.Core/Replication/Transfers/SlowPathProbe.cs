using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Transfers;

/// <summary>
/// Decides which additional connections a download tries, one trial at a time. They are kept while they make it clearly
/// faster, and are tried ever less often if they do not. Each <see cref="PathOption"/> has its own backoff, so neither
/// a failure nor a success delays the trial of another. Times are monotonic milliseconds, and rates are bytes per
/// second.
/// </summary>
public sealed class SlowPathProbe
{
    // A trial's rate is measured after its connections have had time to start.
    private const long WindowMs = 4_000, WarmUpMs = 5_000, MinUsefulRate = 4_000;

    // Connections that helped are closed after KeepMs too, because the first path may have recovered. UselessMs
    // outlasts the pause between two slices.
    private const long KeepMs = 10 * 60_000, UselessMs = 15_000, MinRetryMs = 60_000, MaxRetryMs = 30 * 60_000;

    private readonly SortedDictionary<(PathKind, NodeId), Failure> _failed = [];
    private readonly List<PathTrial> _kept = [];
    private PathTrial? _trial;
    private long _startMs = long.MinValue, _startBytes;

    /// <summary>The download's rate in the last measurement.</summary>
    public long Rate { get; private set; }

    /// <summary>Discards the current measurement, for example because the download had no source during it.</summary>
    public void RestartMeasurement() => _startMs = long.MinValue;

    /// <summary>
    /// Records the download's progress, and ends the trials that do not help. Returns whether the download has just
    /// been measured and no trial is running, in which case the caller may call <see cref="StartTrial"/>.
    /// </summary>
    /// <param name="received">The total of payload bytes received over all connections.</param>
    /// <param name="nowMs">The current time.</param>
    public bool Update(long received, long nowMs)
    {
        if (_startMs == long.MinValue || received < _startBytes || nowMs - _trial?.StartedMs <= WarmUpMs)
            StartMeasurement(received, nowMs);
        var elapsedMs = nowMs - _startMs;
        if (elapsedMs < WindowMs) return false;

        Rate = (received - _startBytes) * 1000 / elapsedMs;
        foreach (var kept in _kept) Review(kept, elapsedMs, nowMs);
        var hasClosed = _kept.RemoveAll(kept => kept.HasEnded) > 0;
        var trial = _trial;
        if (trial is not null) Judge(trial, elapsedMs, nowMs);
        StartMeasurement(received, nowMs);
        // The rate is no baseline if it includes connections that are now being closed.
        return !hasClosed && trial is not { HasEnded: true };
    }

    /// <summary>Returns the next connections to open; null if none of the options is worth trying now.</summary>
    /// <param name="options">The ways in which the download could add connections.</param>
    /// <param name="ownLimit">This node's download limit; 0 is unlimited.</param>
    /// <param name="nowMs">The current time.</param>
    public PathTrial? StartTrial(IEnumerable<PathOption> options, long ownLimit, long nowMs)
    {
        var due = options.Where(option => IsDue(option, ownLimit, nowMs))
            .OrderBy(option => _failed.GetValueOrDefault((option.Kind, option.Holder)).Count)
            .ThenBy(option => option.Kind).ToList();
        if (due.Count == 0) return null;
        var kind = due[0].Kind;
        var holders = due.Where(option => option.Kind == kind).Select(option => option.Holder);
        return _trial = new PathTrial(kind, [.. holders.Take(GetRule(kind).MaxHolders)], Rate, nowMs);
    }

    private static Rule GetRule(PathKind kind) => kind switch
    {
        // No speed is too high, since another holder may be faster still. A small gain is not worth a relay's traffic.
        PathKind.OtherHolder => new Rule(long.MaxValue, MinGainPercent: 150, MaxHolders: 3),
        PathKind.Widening => new Rule(long.MaxValue, MinGainPercent: 120, MaxHolders: 3),
        PathKind.Parallel => new Rule(2_000_000, MinGainPercent: 130, MaxHolders: 9),
        // A second connection through the same bottleneck, such as a holder's line or rate limit, at most doubles the
        // download's share of it, so the gain must be greater.
        _ => new Rule(250_000, MinGainPercent: 225, MaxHolders: 1),
    };

    private static bool Beats(long rate, long baseline, PathKind kind) =>
        rate >= MinUsefulRate && rate * 100 >= baseline * GetRule(kind).MinGainPercent;

    private bool IsDue(PathOption option, long ownLimit, long nowMs)
    {
        if (Rate >= GetRule(option.Kind).MaxRate) return false;
        if (ownLimit > 0 && !Beats(ownLimit, Rate, option.Kind)) return false;
        if (_kept.Exists(kept => kept.Kind == option.Kind && kept.Holders.Contains(option.Holder))) return false;
        if (!_failed.TryGetValue((option.Kind, option.Holder), out var failed)) return true;
        // A failure says nothing once the sources that were better have slowed down.
        return nowMs >= failed.RetryAtMs || Beats(failed.Baseline, Rate, option.Kind);
    }

    private void StartMeasurement(long received, long nowMs)
    {
        (_startMs, _startBytes) = (nowMs, received);
        foreach (var kept in _kept) kept.MeasuredBytes = 0;
        _trial?.MeasuredBytes = 0;
    }

    /// <summary>Whether the download would be clearly slower without the bytes that a trial has delivered.</summary>
    private bool CarriesItsShare(PathTrial trial, long elapsedMs) =>
        Beats(Rate, Rate - trial.MeasuredBytes * 1000 / elapsedMs, trial.Kind);

    private void Judge(PathTrial trial, long elapsedMs, long nowMs)
    {
        _trial = null;
        // The first test alone would credit the trial with the other connections' slow start. The second alone would
        // keep connections that only take bandwidth from the others.
        trial.HasEnded = !Beats(Rate, trial.Baseline, trial.Kind) || !CarriesItsShare(trial, elapsedMs);
        foreach (var holder in trial.Holders)
        {
            _failed.Remove((trial.Kind, holder), out var last);
            // The first trial of a holder also finds out which of its relays are slow, so a second follows at once.
            var waits = trial.Kind == PathKind.OtherHolder ? last.Count - 1 : last.Count;
            var retryAtMs = waits < 0 ? nowMs : nowMs + Backoff.Compute(MinRetryMs, 2 * waits, MaxRetryMs);
            if (trial.HasEnded) _failed[(trial.Kind, holder)] = new Failure(last.Count + 1, retryAtMs, trial.Baseline);
        }
        if (trial.HasEnded) return;
        trial.UsefulAtMs = nowMs;
        _kept.Add(trial);
    }

    private void Review(PathTrial kept, long elapsedMs, long nowMs)
    {
        if (CarriesItsShare(kept, elapsedMs)) kept.UsefulAtMs = nowMs;
        kept.HasEnded = nowMs - kept.UsefulAtMs > UselessMs || nowMs - kept.StartedMs > KeepMs;
    }

    /// <summary>An option's consecutive failures, its next trial, and the download's rate before the last.</summary>
    private readonly record struct Failure(int Count, long RetryAtMs, long Baseline);

    /// <summary>The rate below which a kind is tried, the rate it must reach, and the holders in one trial.</summary>
    private readonly record struct Rule(long MaxRate, int MinGainPercent, int MaxHolders);
}
