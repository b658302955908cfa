namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Says when the bans of one torrent are to be lifted, by adding it to its engine anew. The engine bans a peer for one
/// wrong piece, and never asks it again. But a holder with one rotten piece may be the only source of all the others,
/// and mends that one. So bans last while anything comes from elsewhere, and twice as long each time that lifting them
/// brought nothing.
/// </summary>
internal sealed class BanWatch
{
    // After a wrong piece the engine takes up to seven seconds to ask an idle peer for it.
    private const long MinQuietMs = 8_000, MaxQuietMs = 3_600_000;

    private volatile bool _mayHaveBans;
    private long _quietMs = MinQuietMs, _quietSinceMs, _received = -1, _doneAtLift = -1;

    /// <summary>A wrong piece has come since the bans were last lifted.</summary>
    public bool MayHaveBans => _mayHaveBans;

    /// <summary>A piece came whose hash is wrong; may be called from any thread.</summary>
    public void PieceFailed() => _mayHaveBans = true;

    /// <summary>Whether to lift the bans now; after a yes they count as lifted.</summary>
    /// <param name="received">Bytes of payload since the torrent was added, waste included.</param>
    /// <param name="done">Bytes of the wanted pieces that are here.</param>
    /// <param name="nowMs">Monotonic.</param>
    public bool ShouldLift(long received, long done, long nowMs)
    {
        if (!_mayHaveBans) return false;
        if (received != _received) (_received, _quietSinceMs) = (received, nowMs);
        var quietMs = done > _doneAtLift ? MinQuietMs : Math.Min(2 * _quietMs, MaxQuietMs);
        if (nowMs - _quietSinceMs < quietMs) return false;
        (_quietMs, _doneAtLift, _received) = (quietMs, Math.Max(done, _doneAtLift), -1);
        _mayHaveBans = false;
        return true;
    }
}
