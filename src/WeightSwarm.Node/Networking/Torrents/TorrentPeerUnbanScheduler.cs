namespace WeightSwarm.Node.Networking.Torrents;

/// <summary>
/// Decides when to lift a torrent's peer bans by re-adding it to the engine. The engine bans a peer permanently for one
/// bad piece, although that peer may be the only source and repairs its corrupt data in time. Bans are lifted only
/// after a period without incoming data, which doubles whenever lifting them brings no progress.
/// </summary>
internal sealed class TorrentPeerUnbanScheduler
{
    // After a bad piece, the engine takes up to seven seconds to request it from an idle peer.
    private const long MinQuietMs = 8_000, MaxQuietMs = 3_600_000;

    private volatile bool _mayHaveBans;
    private long _quietMs = MinQuietMs, _quietSinceMs, _received = -1, _doneAtLift = -1;

    /// <summary>Whether any peer might be banned: a corrupt piece has arrived since bans were last lifted.</summary>
    public bool MayHaveBans => _mayHaveBans;

    /// <summary>Records a piece that failed its hash check. Thread-safe.</summary>
    public void OnPieceFailed() => _mayHaveBans = true;

    /// <summary>Whether to lift the torrent's peer bans now. A true result also records them as lifted.</summary>
    /// <param name="received">Payload bytes received since the torrent was added, including wasted bytes.</param>
    /// <param name="done">Bytes of wanted pieces that are complete.</param>
    /// <param name="nowMs">Monotonic time.</param>
    public bool ShouldLift(long received, long done, long nowMs)
    {
        if (!_mayHaveBans) return false;
        if (received != _received) (_received, _quietSinceMs) = (received, nowMs);
        var quietMs = done > _doneAtLift ? MinQuietMs : Backoff.Compute(_quietMs, 1, MaxQuietMs);
        if (nowMs - _quietSinceMs < quietMs) return false;
        (_quietMs, _doneAtLift, _received) = (quietMs, Math.Max(done, _doneAtLift), -1);
        _mayHaveBans = false;
        return true;
    }
}
