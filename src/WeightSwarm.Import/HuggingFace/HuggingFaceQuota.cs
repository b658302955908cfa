using System.Net.Http.Headers;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.HuggingFace;

/// <summary>
/// Tracks how many API requests one server still allows, from its RateLimit headers, so that unattended work waits
/// instead of being rejected. A server that sends none is not limited. Thread-safe.
/// </summary>
internal sealed class HuggingFaceQuota(Clock clock)
{
    // Hugging Face allows six file requests for each API request, and a file costs up to two. A third stays in reserve.
    private const int FilesPerRequest = 2, MaxWindowSeconds = 3_600;

    private readonly Lock _lock = new();
    private long _limit, _remaining, _resetMs, _files;

    public void Observe(HttpResponseHeaders headers)
    {
        int? Read(string header, string key) => headers.TryGetValues(header, out var values)
            && values.SelectMany(value => value.Split(','))
                .FirstOrDefault(quota => quota.Contains("\"api\"", StringComparison.Ordinal)) is { } api
            ? RetryAfterParser.ReadNumber(api, key) : null;

        if (Read("RateLimit", "r=") is not { } remaining || Read("RateLimit", "t=") is not { } seconds) return;
        lock (_lock)
        {
            var resetMs = clock.Now.MonotonicMs + Math.Min(seconds + 1L, MaxWindowSeconds) * 1000;
            // Within one window, the reset time varies only by rounding and latency.
            if (resetMs > _resetMs + 2_000) _files = 0;
            _limit = Read("RateLimit-Policy", "q=") ?? Math.Max(_limit, remaining + 1L);
            (_remaining, _resetMs) = (remaining, resetMs);
        }
    }

    /// <summary>Counts files that are about to be downloaded, which have a separate limit.</summary>
    public void CountFiles(int files)
    {
        lock (_lock) _files += files;
    }

    /// <summary>
    /// Counts a request and returns zero, or returns how long to wait before asking again. A backfill leaves 30 % of
    /// the quota for checks and new releases, and those leave 5 % for the owner. History leaves half.
    /// </summary>
    public TimeSpan Take(bool isBackfill) =>
        Take(isBackfill ? 30 : 5, filesPerRequest: isBackfill ? FilesPerRequest : null);

    /// <inheritdoc cref="Take(bool)"/>
    public TimeSpan TakeForHistory() => Take(reservedPercent: 50, filesPerRequest: FilesPerRequest / 2);

    private TimeSpan Take(int reservedPercent, int? filesPerRequest)
    {
        lock (_lock)
        {
            var waitMs = _resetMs - clock.Now.MonotonicMs;
            var isSpent = _remaining * 100 <= _limit * reservedPercent || _files > _limit * filesPerRequest;
            if (isSpent && waitMs > 0) return TimeSpan.FromMilliseconds(waitMs);
            _remaining--;
            return TimeSpan.Zero;
        }
    }
}
