namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// A model to announce in the DHT. <c>V1Keys</c> names its v1-only torrents; <c>Holders</c> counts the nodes that
/// hold any of it.
/// </summary>
internal sealed record DhtAnnouncedModel(string Key, IReadOnlyList<string> V1Keys, int Holders);

/// <summary>
/// The order and rate of one round of DHT announcements. DHT nodes expire an announcement after 32 to 45 minutes, so a
/// round must finish by then. Each announcement contacts dozens of nodes, which home routers must track for a while, so
/// announcements are spread out where possible.
/// </summary>
internal sealed class DhtAnnounceRound
{
    private const long MinRoundMs = 15 * 60_000, TargetRoundMs = 25 * 60_000, MaxGapMs = 1000, MinGapMs = 100;

    private readonly HashSet<string> _announced = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns the next torrents that this round has not announced yet. Hybrid torrents come before v1 torrents, and
    /// models with the fewest holders first. The list of models may grow between calls.
    /// </summary>
    public IReadOnlyList<string> NextBatch(IEnumerable<DhtAnnouncedModel> models, int maxCount)
    {
        var ordered = models.OrderBy(m => m.Holders).ThenBy(m => m.Key, StringComparer.Ordinal).ToList();
        var torrents = ordered.Select(m => m.Key).Concat(ordered.SelectMany(m => m.V1Keys));
        return [.. torrents.Where(t => !_announced.Contains(t)).Take(maxCount).Where(_announced.Add)];
    }

    /// <summary>Returns the delay between announcing one torrent in the DHT and the next, in milliseconds.</summary>
    public static long GetGapMs(int torrents) => Math.Clamp(TargetRoundMs / Math.Max(torrents, 1), MinGapMs, MaxGapMs);

    /// <summary>Returns the time from the start of one round to the start of the next, in milliseconds.</summary>
    public static long GetLengthMs(int torrents) => Math.Max(MinRoundMs, torrents * GetGapMs(torrents));
}
