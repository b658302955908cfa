using System.Net.Http.Headers;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>
/// Tracks how many requests one server still allows, from its RateLimit headers, so that unattended work waits
/// instead of being rejected. A server that sends none is not limited. Thread-safe.
/// </summary>
internal sealed class HubQuota(Clock clock)
{
    // Hugging Face allows six file requests for each API request, and a file costs up to two. A third stays in reserve.
    private const int FilesPerRequest = 2, MaxWindowSeconds = 3_600;

    private readonly Lock _lock = new();
    private Window _api, _resolvers;
    private long _files;

    /// <summary>The state of one of the server's limits. <c>ResetMs</c> is monotonic.</summary>
    private readonly record struct Window(long Limit, long Remaining, long ResetMs)
    {
        public bool IsDownTo(int percent) => Remaining * 100 <= Limit * percent;
    }

    public void Observe(HttpResponseHeaders headers)
    {
        lock (_lock)
        {
            var api = Read(headers, "api", _api);
            // Within one window, the reset time varies only by rounding and latency.
            if (api.ResetMs > _api.ResetMs + 2_000) _files = 0;
            (_api, _resolvers) = (api, Read(headers, "resolvers", _resolvers));
        }
    }

    /// <summary>Counts files that a job is about to download, whose responses are not observed.</summary>
    public void CountFiles(int files)
    {
        lock (_lock) _files += files;
    }

    /// <summary>
    /// Counts a request and returns zero, or returns how long to wait before asking again. A backfill leaves 30 % of
    /// the quota for checks and new publications, and those leave 5 % for the owner.
    /// </summary>
    public TimeSpan Take(bool isBackfill) => isBackfill ? TakeInBulk(30) : TakeApiRequest(5);

    /// <summary>Like <see cref="Take"/>, but leaves half of the quota.</summary>
    public TimeSpan TakeForHistory() => TakeInBulk(50);

    private TimeSpan TakeInBulk(int reservedPercent)
    {
        lock (_lock)
        {
            if (_resolvers.IsDownTo(reservedPercent) && GetTimeLeft(_resolvers) is { Ticks: > 0 } wait) return wait;
            if (_files > _api.Limit * FilesPerRequest && GetTimeLeft(_api) is { Ticks: > 0 } rest) return rest;
            return TakeApiRequest(reservedPercent);
        }
    }

    private TimeSpan TakeApiRequest(int reservedPercent)
    {
        lock (_lock)
        {
            if (_api.IsDownTo(reservedPercent) && GetTimeLeft(_api) is { Ticks: > 0 } wait) return wait;
            _api = _api with { Remaining = _api.Remaining - 1 };
            return TimeSpan.Zero;
        }
    }

    private TimeSpan GetTimeLeft(Window window) => TimeSpan.FromMilliseconds(window.ResetMs - clock.Now.MonotonicMs);

    /// <summary>Reads the named limit, or returns its known state if the response is about another.</summary>
    private Window Read(HttpResponseHeaders headers, string name, Window known)
    {
        if (Find("RateLimit", "r=") is not { } remaining || Find("RateLimit", "t=") is not { } seconds) return known;
        return new(
            Find("RateLimit-Policy", "q=") ?? Math.Max(known.Limit, remaining + 1L), remaining,
            clock.Now.MonotonicMs + Math.Min(seconds + 1L, MaxWindowSeconds) * 1000);

        int? Find(string header, string key) => headers.TryGetValues(header, out var values)
            && values.SelectMany(value => value.Split(','))
                .FirstOrDefault(quota => quota.Contains($"\"{name}\"", StringComparison.Ordinal)) is { } found
            ? RetryAfterParser.ReadNumber(found, key) : null;
    }
}
