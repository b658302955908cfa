namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>A model to announce in the DHT.</summary>
/// <param name="Key">The engine's key for its torrent.</param>
/// <param name="Twin">The key of its v1 torrent; empty if there is none.</param>
/// <param name="Holders">The number of nodes that hold any of it.</param>
internal sealed record AnnouncedModel(string Key, string Twin, int Holders);

/// <summary>
/// The order and rate of one round of DHT announcements. DHT nodes expire an announcement after 32 to 45 minutes, so a
/// round must finish by then. Each announcement contacts dozens of nodes, which home routers must track for a while, so
/// announcements are spread out where possible.
/// </summary>
internal sealed class AnnounceRound
{
    private const long LeastMs = 15 * 60_000, AimMs = 25 * 60_000, LongestGapMs = 1000, ShortestGapMs = 100;

    private readonly HashSet<string> _taken = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns up to <paramref name="most"/> torrents not yet announced in this round: models with the fewest holders
    /// first, then the v1 torrents in the same order. Includes models added since the round started.
    /// </summary>
    public IReadOnlyList<string> Take(IEnumerable<AnnouncedModel> models, int most)
    {
        var ordered = models.OrderBy(m => m.Holders).ThenBy(m => m.Key, StringComparer.Ordinal).ToList();
        var torrents = ordered.Select(m => m.Key).Concat(ordered.Select(m => m.Twin).Where(twin => twin.Length > 0));
        return [.. torrents.Where(t => !_taken.Contains(t)).Take(most).Where(_taken.Add)];
    }

    /// <summary>Returns the interval between two announcements, in milliseconds.</summary>
    public static long GapMs(int torrents) => Math.Clamp(AimMs / Math.Max(torrents, 1), ShortestGapMs, LongestGapMs);

    /// <summary>Returns the time from the start of one round to the next, in milliseconds.</summary>
    public static long LengthMs(int torrents) => Math.Max(LeastMs, torrents * GapMs(torrents));
}
