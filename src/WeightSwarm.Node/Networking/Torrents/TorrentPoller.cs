using System.Runtime.CompilerServices;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Torrent;

namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Polls the progress of the only download in a temporary torrent engine, and consumes its events. A fatal torrent
/// error is passed to <c>createError</c>, with an empty file name if the file is unknown.
/// </summary>
internal sealed class TorrentPoller
{
    private static readonly TimeSpan _eventTimeout = TimeSpan.FromSeconds(3);

    private readonly TaskCompletionSource<TorrentFileError> _fileError = new();
    private readonly ITorrentEngine _engine;
    private readonly Clock _clock;
    private readonly Func<TorrentFileError, Exception> _createError;
    private readonly Task _reading;

    public TorrentPoller(
        ITorrentEngine engine, Clock clock, Func<TorrentFileError, Exception> createError, Action? onPieceFailed = null)
    {
        (_engine, _clock, _createError) = (engine, clock, createError);
        _reading = ReadEventsAsync(onPieceFailed);
    }

    /// <summary>Yields the torrent's status at each interval, ending after the one that reports it complete.</summary>
    /// <exception cref="TorrentEngineException">The torrent is no longer in the engine.</exception>
    public IAsyncEnumerable<TorrentStatus> PollAsync(string key, TimeSpan interval, CancellationToken cancellation) =>
        PollAsync(key, interval, IsComplete, cancellation);

    /// <summary>Yields the torrent's status at each interval, until one satisfies <paramref name="isLast"/>.</summary>
    /// <exception cref="TorrentEngineException">The torrent is no longer in the engine.</exception>
    public async IAsyncEnumerable<TorrentStatus> PollAsync(
        string key, TimeSpan interval, Func<TorrentStatus, bool> isLast,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var timer = new PeriodicTimer(interval, _clock.Time);
        do
        {
            if (_reading.IsFaulted) await _reading;
            var status = await _engine.GetStatusAsync(key, cancellation)
                ?? throw new TorrentEngineException("the torrent was removed during the download");
            if (_fileError.Task.IsCompleted || status.State == TorrentState.Error)
                throw _createError(await WaitForErrorAsync(key, status.Error));
            yield return status;
            if (isLast(status)) yield break;
        }
        while (await timer.WaitForNextTickAsync(cancellation));
    }

    public static bool IsComplete(TorrentStatus status) =>
        status.State is TorrentState.Finished or TorrentState.Seeding;

    private async Task<TorrentFileError> WaitForErrorAsync(string key, string message)
    {
        try
        {
            // The error state may be visible before the event that names the file and says whether the disk is full.
            return await _fileError.Task.WaitAsync(_eventTimeout, _clock.Time);
        }
        catch (TimeoutException)
        {
            return new TorrentFileError(key, File: "", message, NoSpace: false);
        }
    }

    private async Task ReadEventsAsync(Action? onPieceFailed)
    {
        await foreach (var engineEvent in _engine.ReadEventsAsync(CancellationToken.None))
            if (engineEvent is TorrentFileError error) _fileError.TrySetResult(error);
            else if (engineEvent is PieceHashFailed) onPieceFailed?.Invoke();
    }
}
