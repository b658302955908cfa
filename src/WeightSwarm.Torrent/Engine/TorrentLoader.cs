using System.Net;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Decides which stored torrents are in memory, within <see cref="TorrentMemoryLimits"/>: loads them for peers, and
/// unloads them when they fall idle or hold Merkle trees that are no longer needed. Thread-safe.
/// </summary>
internal sealed class TorrentLoader(TorrentTable torrents, TorrentMemoryLimits limits)
{
    // Smaller trees are not worth a reload of a torrent that would otherwise stay in memory.
    private const long NegligibleTreeBytes = 1 << 20;
    // Multiples of the idle timeout: with peers, while a peer is awaited, and for one turn at the tree budget.
    private const int PeersFactor = 4, AwaitedFactor = 10, TurnFactor = 4;

    private bool _needsTrim;

    /// <summary>Whether there are so few torrents that all of them stay loaded.</summary>
    public bool KeepsAll => torrents.StoredBytes <= limits.KeepAllBytes;

    /// <summary>Loads a torrent for a peer unless a limit has been reached. Returns whether it is loaded.</summary>
    public bool TryLoad(ManagedTorrent torrent, IPAddress requester) =>
        torrent.Loaded is not null || HasRoomFor(requester) && torrent.TryLoad(requester);

    /// <summary>Handles a plaintext handshake for a torrent that is not loaded, on the network thread.</summary>
    public void OnHandshake(string infoHash, IPAddress requester)
    {
        if (torrents.FindByInfoHash(infoHash) is { } torrent && HasRoomFor(requester))
            torrent.LoadForHandshake(requester);
    }

    /// <summary>Runs one pass. Call about once a second, from one thread at a time.</summary>
    public void Update()
    {
        foreach (var torrent in torrents.TakeRetries().Where(torrent => torrent.IsFetching && !torrent.TryLoad()))
            torrents.RetryLater(torrent);
        var loaded = torrents.Loaded.Where(torrent => torrent.Owner.Stored is not null).ToList();
        if (_needsTrim && !loaded.Exists(torrent => torrent.Owner.Loaded != torrent))
        {
            NativeMethods.ws_trim_memory();
            _needsTrim = false;
        }
        foreach (var torrent in torrents.Trees.Waiting) torrent.RetryWaitingFiles();
        var (waiting, bytes) = (torrents.Trees.Waiting, loaded.Sum(torrent => torrent.Owner.Bytes));
        foreach (var torrent in loaded.OrderByDescending(torrent => torrent.Usage.Quiet))
            if (torrent.Owner.Loaded == torrent && TryUnload(torrent, waiting, bytes > limits.SoftBytes))
                (bytes, _needsTrim) = (bytes - torrent.Owner.Bytes, true);
        if (KeepsAll && loaded.Count < torrents.StoredCount)
            foreach (var torrent in torrents.Stored)
                torrent.TryLoad();
    }

    private bool HasRoomFor(IPAddress requester)
    {
        var (all, own) = (0L, 0L);
        foreach (var torrent in torrents.Loaded)
        {
            all += torrent.Owner.Bytes;
            if (requester.Equals(torrent.Usage.Requester)) own += torrent.Owner.Bytes;
        }
        return all < limits.HardBytes && own < limits.PerAddressBytes;
    }

    private bool TryUnload(EngineTorrent torrent, ManagedTorrent[] waiting, bool isTight)
    {
        var (owner, usage) = (torrent.Owner, torrent.Usage);
        var stale = torrent.Fetched.Any ? owner.MeasureStaleTrees() : 0;
        var isFetching = (torrent.Fetched.Any || waiting.Contains(owner)) && owner.IsFetching;
        if (isFetching) usage.OnFetching();
        var isInTheWay = waiting.Length > 0 && torrent.Fetched.UsesBudget;
        if (!isInTheWay && (isFetching ? stale < limits.StaleTreeBytes : KeepsAll && stale < NegligibleTreeBytes))
            return false;
        var status = owner.GetStatus();
        usage.OnStatus(status);
        // Without a wait, a large tree would be rebuilt between one slice of its file and the next.
        var mustFreeTrees = stale >= limits.StaleTreeBytes && (isFetching || usage.SinceFetching >= limits.IdleTimeout)
            || isInTheWay && (stale > limits.SmallTreeBytes || waiting.Any(other => other != owner)
                && (usage.Quiet >= limits.IdleTimeout || usage.Age >= limits.IdleTimeout * TurnFactor));
        if (mustFreeTrees) return owner.TryUnload(status, reloads: isFetching || status.Peers > 0);
        var timeout = isTight ? limits.IdleTimeout / (status.Peers > 0 || usage.AwaitsPeer ? 2 : 10)
            : usage.AwaitsPeer ? limits.IdleTimeout * AwaitedFactor
            : status.Peers > 0 && stale < NegligibleTreeBytes ? limits.IdleTimeout * PeersFactor : limits.IdleTimeout;
        return usage.Quiet >= timeout && usage.SinceFetching >= timeout && owner.TryUnload(status, reloads: false);
    }
}
