using System.Net;
using WeightSwarm.Torrent.Interop;

namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Decides which stored torrents are in memory, within <see cref="TorrentMemoryLimits"/>: loads them for peers, and
/// unloads them when they fall idle. Thread-safe.
/// </summary>
internal sealed class TorrentLoader(TorrentTable torrents, TorrentMemoryLimits limits)
{
    // A download leaves buffers behind. One of this size is worth an unload and a garbage collection.
    private const long UnloadAfterBytes = 256L << 20;
    // The multiple of the idle timeout that applies with peers.
    private const int PeersFactor = 4;

    // All transfers stop while the network thread waits for a .torrent, and a sleeping disk takes ten seconds.
    private static readonly TimeSpan _handshakeReadTimeout = TimeSpan.FromSeconds(2);

    private Task _handshakeRead = Task.CompletedTask;
    private bool _needsTrim, _needsCollection;

    /// <summary>
    /// Whether all torrents stay loaded: there are few, or peers must encrypt and libtorrent lacks the patch that finds
    /// an idle torrent from an encrypted handshake.
    /// </summary>
    public bool KeepsAll => torrents.StoredBytes <= limits.KeepAllBytes
        || (torrents.Encryption.IsRequired && !LibtorrentEngine.IsPatched);

    /// <summary>Whether loaded torrents exceed the soft memory limit, so that unloading should start now.</summary>
    public bool IsOverSoftLimit => Counted.Sum(torrent => torrent.Owner.Bytes) > limits.SoftBytes;

    private IEnumerable<LoadedTorrent> Counted => torrents.Loaded.Where(torrent => !torrent.IsAbandoned);

    /// <summary>Loads a torrent for a peer unless a limit has been reached. Returns whether it is loaded.</summary>
    public bool TryLoad(RegisteredTorrent torrent, IPAddress requester) =>
        torrent.Loaded is not null || (HasMemoryFor(requester) && torrent.TryLoad(requester));

    /// <summary>
    /// Tries to load a torrent into memory when a peer asks for it in a BitTorrent handshake. Runs on
    /// libtorrent's network thread.
    /// </summary>
    public void OnHandshake(string infoHash, IPAddress requester)
    {
        if (!_handshakeRead.IsCompleted || torrents.FindByInfoHash(infoHash) is not { IsWorthLoading: true } torrent
            || !HasMemoryFor(requester)) return;
        var read = Task.Factory.StartNew(
            torrent.Stored!.Read, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        _handshakeRead = read;
        // After a timeout the disk is awake by the time that the peer tries again.
        if (Task.WaitAny([read], _handshakeReadTimeout) == 0 && read.IsCompletedSuccessfully)
            torrent.LoadForHandshake(requester, read.Result);
    }

    /// <summary>Loads and unloads torrents as needed. Call about once a second, from one thread at a time.</summary>
    public void Update()
    {
        foreach (var torrent in torrents.TakeRetries().Where(torrent => torrent.IsFetching && !torrent.TryLoad()))
            torrents.RetryLater(torrent);
        var loaded = Counted.Where(torrent => torrent.Owner.Stored is not null).ToList();
        if (_needsTrim && !loaded.Exists(torrent => torrent.Owner.Loaded != torrent))
        {
            // A large fetch also leaves buffers on the managed heap, which an idle process would never collect.
            if (_needsCollection && !loaded.Exists(IsFetching))
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                _needsCollection = false;
            }
            NativeMethods.ws_trim_memory();
            _needsTrim = false;
        }
        var bytes = loaded.Sum(torrent => torrent.Owner.Bytes);
        foreach (var torrent in loaded.OrderByDescending(torrent => torrent.Usage.IdleTime))
            if (torrent.Owner.Loaded == torrent && TryUnload(torrent, bytes > limits.SoftBytes))
                (bytes, _needsTrim) = (bytes - torrent.Owner.Bytes, true);
        if (KeepsAll && loaded.Count < torrents.StoredCount)
            foreach (var torrent in torrents.Stored)
                torrent.TryLoad();
    }

    private bool HasMemoryFor(IPAddress requester)
    {
        var (all, own) = (0L, 0L);
        foreach (var torrent in Counted)
        {
            all += torrent.Owner.Bytes;
            if (requester.Equals(torrent.Usage.Requester)) own += torrent.Owner.Bytes;
        }
        return all < limits.HardBytes && own < limits.PerAddressBytes;
    }

    private static bool IsFetching(LoadedTorrent torrent) => torrent.Usage.HasFetched && torrent.Owner.IsFetching;

    private bool TryUnload(LoadedTorrent torrent, bool isOverSoftLimit)
    {
        var (owner, usage) = (torrent.Owner, torrent.Usage);
        if (IsFetching(torrent))
        {
            usage.OnFetching();
            return false;
        }
        var fetched = torrent.FetchedPieces * owner.Stored!.PieceLength;
        if (KeepsAll && fetched < UnloadAfterBytes) return false;
        var status = owner.GetStatus();
        usage.OnStatus(status);
        // Its peers have come and gone, and others may be waiting for the memory.
        if (isOverSoftLimit && status.Peers == 0 && usage.HasTransferred && !usage.HasFetched)
            return owner.TryUnload(status);
        var timeout = isOverSoftLimit ? limits.IdleTimeout / (status.Peers > 0 ? 2 : 10)
            : status.Peers > 0 && fetched < UnloadAfterBytes ? limits.IdleTimeout * PeersFactor : limits.IdleTimeout;
        if (usage.IdleTime < timeout || usage.SinceFetching < timeout || !owner.TryUnload(status)) return false;
        _needsCollection |= fetched >= UnloadAfterBytes;
        return true;
    }
}
