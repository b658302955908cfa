namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Limits the memory that libtorrent uses for Merkle trees. Each file being downloaded needs a tree of 4 to 8 MB per GB
/// of its size, even if only a few of its pieces are wanted. Torrents wait in order of arrival. Thread-safe.
/// </summary>
internal sealed class MerkleTreeMemoryBudget(long maxBytes)
{
    private readonly List<RegisteredTorrent> _waiting = [];
    private long _usedBytes;

    /// <summary>The torrents that are waiting for memory for their Merkle trees, in order of arrival.</summary>
    public RegisteredTorrent[] Waiting
    {
        get
        {
            lock (_waiting) return [.. _waiting];
        }
    }

    /// <summary>
    /// Reserves memory for one Merkle tree, or queues the torrent and returns false. A tree larger than the whole
    /// budget is allowed if no other memory is reserved.
    /// </summary>
    public bool TryReserve(RegisteredTorrent torrent, long bytes)
    {
        lock (_waiting)
        {
            if ((_waiting.Count == 0 || _waiting[0] == torrent) && (_usedBytes == 0 || _usedBytes + bytes <= maxBytes))
            {
                _usedBytes += bytes;
                return true;
            }
            if (!_waiting.Contains(torrent)) _waiting.Add(torrent);
            return false;
        }
    }

    public void StopWaiting(RegisteredTorrent torrent)
    {
        lock (_waiting) _waiting.Remove(torrent);
    }

    public void Release(long bytes)
    {
        lock (_waiting) _usedBytes -= bytes;
    }
}
