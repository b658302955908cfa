namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Divides a bandwidth limit among BitTorrent engines by max-min fairness, based on their estimated demand. Any surplus
/// goes to the engine with the highest demand. Every engine gets a small minimum, so that an idle one can start.
/// </summary>
internal static class RateLimitAllocator
{
    /// <summary>
    /// Each torrent engine's minimum share is the rate limit divided by this number. An engine that starts to transfer
    /// uses up that share, which shows that it needs more.
    /// </summary>
    private const int MinShareDivisor = 100;

    /// <summary>
    /// Divides a bandwidth limit among BitTorrent engines. Each gets at least 1 byte per second, and the total stays
    /// within the limit.
    /// </summary>
    /// <param name="limit">Bytes per second; 0 is unlimited, which makes every share unlimited.</param>
    /// <param name="rates">Each engine's rate in the last interval, in bytes per second.</param>
    /// <param name="shares">The shares in the last interval; an engine close to its share may want more.</param>
    public static ImmutableArray<int> Compute(int limit, IReadOnlyList<long> rates, IReadOnlyList<int> shares)
    {
        if (limit == 0) return [.. rates.Select(_ => 0)];
        if (rates.Count == 1) return [limit];
        var floor = Math.Max(1, limit / MinShareDivisor);
        var demands = rates.Select((rate, i) => Math.Clamp(EstimateDemand(rate, shares[i], limit), floor, limit))
            .ToArray();
        var result = new int[rates.Count];
        long left = limit;
        var open = Enumerable.Range(0, rates.Count).OrderBy(i => demands[i]).ThenBy(i => i).ToList();
        for (var n = 0; n < open.Count; n++)
        {
            result[open[n]] = (int)Math.Max(1, Math.Min(demands[open[n]], left / (open.Count - n)));
            left -= result[open[n]];
        }
        // The engine with the highest demand is the most likely to use the surplus.
        result[open[^1]] += (int)Math.Max(0, left);
        return [.. result];
    }

    /// <summary>Returns the strictest of several limits, where 0 is unlimited.</summary>
    public static int Lowest(params int[] limits) => limits.Where(limit => limit > 0).DefaultIfEmpty().Min();

    private static long EstimateDemand(long rate, int share, int limit) =>
        share == 0 || rate * 5 >= share * 4L ? limit : rate + rate / 4;
}
