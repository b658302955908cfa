namespace WeightSwarm.Node.Storage.Replicas.Seeding;

/// <summary>
/// A model to announce in the DHT. <c>V1Keys</c> names its v1-only torrents; <c>Holders</c> counts the nodes that
/// hold any of it.
/// </summary>
internal sealed record DhtAnnouncedModel(string Key, IReadOnlyList<string> V1Keys, int Holders)
{
    /// <summary>The keys of the names under which it is findable. Several models may share one.</summary>
    public IReadOnlyList<string> NameKeys { get; init; } = [];
}

/// <summary>
/// The order and rate of a round of DHT announcements. DHT nodes expire an announcement after 32 to 45 minutes, so a
/// round must finish by then. Each announcement contacts dozens of nodes, which home routers must track for a while, so
/// announcements are spread out where possible.
/// </summary>
internal sealed class DhtAnnounceRound
{
    private const long TargetRoundMs = 25 * 60_000, MaxGapMs = 1000, MinGapMs = 100;

    private readonly HashSet<string> _announced = new(StringComparer.Ordinal);

    // For each torrent, the number of the update that first listed it; 0 once it has been announced.
    private Dictionary<string, long> _arrivals = [];
    private Queue<string> _pending = [];
    private long _updates;

    /// <summary>The number of torrents and names in the last update.</summary>
    public int Count => _arrivals.Count;

    /// <summary>
    /// Queues what this round has not announced yet. New arrivals come first, then names, hybrid torrents and v1
    /// torrents, and among those the models with the fewest holders.
    /// </summary>
    public void Update(IEnumerable<DhtAnnouncedModel> models)
    {
        _updates++;
        var ordered = models.OrderBy(m => m.Holders).ThenBy(m => m.Key, StringComparer.Ordinal).ToList();
        var torrents = ordered.SelectMany(m => m.NameKeys).Concat(ordered.Select(m => m.Key))
            .Concat(ordered.SelectMany(m => m.V1Keys)).Distinct().ToList();
        _arrivals = torrents.ToDictionary(key => key, key => _arrivals.GetValueOrDefault(key, _updates));
        _pending = new Queue<string>(torrents.Except(_announced).OrderByDescending(key => _arrivals[key]));
    }

    /// <summary>Returns the next torrent to announce; null if the round is complete.</summary>
    public string? TakeNext()
    {
        if (!_pending.TryDequeue(out var key)) return null;
        _announced.Add(key);
        _arrivals[key] = 0;
        return key;
    }

    /// <summary>Makes the next <see cref="Update"/> queue every torrent again.</summary>
    public void Restart() => _announced.Clear();

    /// <summary>Returns the delay between announcing one torrent in the DHT and the next, in milliseconds.</summary>
    public static long GetGapMs(int torrents) => Math.Clamp(TargetRoundMs / Math.Max(torrents, 1), MinGapMs, MaxGapMs);

    /// <summary>Returns the time from the start of one round to the start of the next, in milliseconds.</summary>
    public static long GetLengthMs(int torrents) => Math.Max(TargetRoundMs, torrents * GetGapMs(torrents));
}
