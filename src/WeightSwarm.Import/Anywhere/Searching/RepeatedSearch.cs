using System.Collections.Concurrent;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>Runs the searches of one download in the background, and collects their answers. Not thread-safe.</summary>
internal sealed class RepeatedSearch(ICopySearch search, TimeProvider time) : IAsyncDisposable
{
    // Searches overlap, so that an address that drags one out does not delay the next.
    private const int MaxRunning = 3;
    private static readonly TimeSpan _minInterval = TimeSpan.FromSeconds(20), _maxInterval = TimeSpan.FromMinutes(5),
        _maxAge = TimeSpan.FromMinutes(6);

    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<HolderAnswer> _answers = new();
    private readonly Dictionary<IPEndPoint, HolderStatus> _unanswered = [];
    private readonly List<Task> _running = [];
    private readonly long _created = time.GetTimestamp();
    private long? _started, _ended;

    /// <summary>Why the last search found nothing; null if it found a copy.</summary>
    public CommandException? Error { get; private set; }

    public bool HasRecentResult => _ended is { } ended && time.GetElapsedTime(ended) < _maxAge;

    public bool HasSilentAddress => _unanswered.ContainsValue(HolderStatus.Silent);

    public bool HasSlowAddress => _unanswered.ContainsValue(HolderStatus.Slow);

    /// <summary>Starts a search if one is due. <paramref name="starved"/> is null while enough data arrives.</summary>
    public void StartIfDue(TimeSpan? starved, IEnumerable<IPEndPoint> known)
    {
        // The interval starts to grow after a quarter of an hour.
        var interval = starved is { } span
            ? TimeSpan.FromTicks(Math.Clamp(span.Ticks / 45, _minInterval.Ticks, _maxInterval.Ticks)) : _maxInterval;
        var isFirstNeed = _started is null && starved is not null;
        var isDue = isFirstNeed || time.GetElapsedTime(_started ?? _created) >= interval;
        if (!isDue || _running.Count == MaxRunning) return;
        _started = time.GetTimestamp();
        _running.Add(search.SearchAsync([.. known], _answers.Enqueue, _stop.Token));
    }

    /// <summary>Returns the answers since the last call, without waiting.</summary>
    public async Task<List<HolderAnswer>> TakeAnswersAsync()
    {
        foreach (var done in _running.FindAll(task => task.IsCompleted))
        {
            _running.Remove(done);
            _ended = time.GetTimestamp();
            try
            {
                await done;
                Error = null;
            }
            catch (CommandException e)
            {
                Error = e;
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                // Without a line, even the start of an engine can fail.
                Error = new CommandException(
                    ErrorCode.NoPeer,
                    $"{search.Query} was not searched for: {e.Message}; check the connection and try again");
            }
        }
        List<HolderAnswer> answers = [];
        while (_answers.TryDequeue(out var answer))
        {
            answers.Add(answer);
            _unanswered.Remove(answer.Address);
            if (answer.Status != HolderStatus.Answered && _unanswered.Count < HolderQueue.MaxKnown)
                _unanswered[answer.Address] = answer.Status;
        }
        return answers;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }
}
