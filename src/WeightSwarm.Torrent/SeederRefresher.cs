using System.Net;

namespace WeightSwarm.Torrent;

/// <summary>
/// Looks up the seeders of a waiting download again, because homes change their address. The lookup runs in the
/// background, so that a slow name server does not hold up the download. Not thread-safe.
/// </summary>
/// <param name="find">Returns the addresses that may be dialled; null if there is nothing to look up.</param>
public sealed class SeederRefresher(Func<CancellationToken, Task<IReadOnlyCollection<IPEndPoint>>>? find)
{
    private const long IntervalMs = 15_000;

    private Task<IReadOnlyCollection<IPEndPoint>>? _lookup;
    private long _dueMs = long.MinValue;

    /// <summary>The last result that was not empty.</summary>
    public IReadOnlyCollection<IPEndPoint> Found { get; private set; } = [];

    /// <summary>Starts a lookup if one is due, and takes the result or throws the error of a finished one.</summary>
    public async Task UpdateAsync(long nowMs, CancellationToken cancellation)
    {
        if (find is null || nowMs < _dueMs) return;
        var lookup = _lookup ??= find(cancellation);
        if (!lookup.IsCompleted) return;
        (_lookup, _dueMs) = (null, nowMs + IntervalMs);
        // A cancelled lookup may be left from an earlier run of the download.
        if (!lookup.IsCanceled && await lookup.ConfigureAwait(false) is { Count: > 0 } found) Found = found;
    }
}
