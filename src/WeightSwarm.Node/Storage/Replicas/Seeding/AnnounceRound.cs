namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>A model as the DHT is told of it.</summary>
/// <param name="Key">The engine's key of its torrent.</param>
/// <param name="Twin">That of its version 1 twin; empty: none.</param>
/// <param name="Holders">Nodes that hold any of it.</param>
internal sealed record AnnouncedModel(string Key, string Twin, int Holders);

/// <summary>
/// One round of announcing torrents in the DHT: in which order, and how fast. The DHT's nodes forget an announcement
/// after 32 to 45 minutes, so a round has to be over by then; and each announcement asks some dozens of nodes, which
/// home routers must remember for a while, so it takes its time where it can.
/// </summary>
internal sealed class AnnounceRound
{
    private const long LeastMs = 15 * 60_000, AimMs = 25 * 60_000, LongestGapMs = 1000, ShortestGapMs = 100;

    private readonly HashSet<string> _taken = new(StringComparer.Ordinal);

    /// <summary>
    /// The next torrents that had no turn in this round: models of few holders first, and behind all models the twins
    /// in the same order. What has come since the round began has its turn, too.
    /// </summary>
    /// <param name="models">All that are here now.</param>
    /// <param name="most">At most so many.</param>
    public IReadOnlyList<string> Take(IEnumerable<AnnouncedModel> models, int most)
    {
        var ordered = models.OrderBy(m => m.Holders).ThenBy(m => m.Key, StringComparer.Ordinal).ToList();
        var torrents = ordered.Select(m => m.Key).Concat(ordered.Select(m => m.Twin).Where(twin => twin.Length > 0));
        return [.. torrents.Where(t => !_taken.Contains(t)).Take(most).Where(_taken.Add)];
    }

    /// <summary>Between two announcements of a round, milliseconds.</summary>
    public static long GapMs(int torrents) => Math.Clamp(AimMs / Math.Max(torrents, 1), ShortestGapMs, LongestGapMs);

    /// <summary>From the beginning of a round to that of the next, milliseconds.</summary>
    public static long LengthMs(int torrents) => Math.Max(LeastMs, torrents * GapMs(torrents));
}
