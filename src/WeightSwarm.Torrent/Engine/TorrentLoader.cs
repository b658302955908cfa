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
    // Multiples of the idle timeout: with peers, and for one turn at the tree budget.
    private const int PeersFactor = 4, TurnFactor = 4;

    // All transfers stop while the network thread waits for a .torrent, and a sleeping disk takes ten seconds.
    private static readonly TimeSpan _handshakeReadTimeout = TimeSpan.FromSeconds(2);

    private Task _handshakeRead = Task.CompletedTask;
    private bool _needsTrim, _needsCollection;

    /// <summary>Whether there are so few torrents that all of them stay loaded.</summary>
    public bool KeepsAll => torrents.StoredBytes <= limits.KeepAllBytes;

    /// <summary>Whether loaded torrents exceed the soft memory limit, so that unloading should start now.</summary>
    public bool IsOverSoftLimit => Counted.Sum(torrent => torrent.Owner.Bytes) > limits.SoftBytes;

    private IEnumerable<LoadedTorrent> Counted => torrents.Loaded.Where(torrent => !torrent.IsAbandoned);

    /// <summary>Loads a torrent for a peer unless a limit has been reached. Returns whether it is loaded.</summary>
    public bool TryLoad(RegisteredTorrent torrent, IPAddress requester) =>
        torrent.Loaded is not null || HasMemoryFor(requester) && torrent.TryLoad(requester);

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
            if (_needsCollection && !loaded.Exists(torrent => torrent.Reservations.UsesBudget))
            {
                GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
                _needsCollection = false;
            }
            NativeMethods.ws_trim_memory();
            _needsTrim = false;
        }
        foreach (var torrent in torrents.Loaded.Where(IsStuck)) torrent.Reservations.Release();
        foreach (var torrent in torrents.Trees.Waiting) torrent.RetryWaitingFiles();
        var (waiting, bytes) = (torrents.Trees.Waiting, loaded.Sum(torrent => torrent.Owner.Bytes));
        foreach (var torrent in loaded.OrderByDescending(torrent => torrent.Usage.IdleTime))
            if (torrent.Owner.Loaded == torrent && TryUnload(torrent, waiting, bytes > limits.SoftBytes))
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

    /// <summary>
    /// Whether a torrent cannot be unloaded because its disk is full or unresponsive. Its Merkle tree memory
    /// reservation must then be released, or it would block downloads to every other disk.
    /// </summary>
    private bool IsStuck(LoadedTorrent torrent) => torrent.Reservations.UsesBudget && (torrent.Error.Length > 0
        || torrent.IsAbandoned || torrent.Usage.UnloadDueAt is { } ended
        && limits.Time.GetElapsedTime(ended) >= limits.IdleTimeout * TurnFactor);

    private bool TryUnload(LoadedTorrent torrent, RegisteredTorrent[] waiting, bool isOverSoftLimit)
    {
        var (owner, usage) = (torrent.Owner, torrent.Usage);
        var stale = torrent.Reservations.Any ? owner.MeasureStaleTrees() : 0;
        var isFetching = (torrent.Reservations.Any || waiting.Contains(owner)) && owner.IsFetching;
        if (isFetching) usage.OnFetching();
        _needsCollection |= stale >= limits.StaleTreeBytes;
        var isInTheWay = waiting.Length > 0 && torrent.Reservations.UsesBudget;
        if (!isInTheWay) usage.UnloadDueAt = null;
        if (!isInTheWay && (isFetching ? stale < limits.StaleTreeBytes : KeepsAll && stale < NegligibleTreeBytes))
            return false;
        var status = owner.GetStatus();
        usage.OnStatus(status);
        var turn = torrent.Reservations.ReservationAge;
        var isTurnOver = isInTheWay && (stale > limits.SmallTreeBytes
            || turn >= limits.IdleTimeout && usage.IdleTime >= limits.IdleTimeout
            || turn >= limits.IdleTimeout * TurnFactor && waiting.Any(other => other != owner));
        if (isTurnOver) usage.UnloadDueAt ??= limits.Time.GetTimestamp();
        // Without a wait, a large tree would be rebuilt between one slice of its file and the next.
        if (isTurnOver || stale >= limits.StaleTreeBytes && (isFetching || usage.SinceFetching >= limits.IdleTimeout))
            return owner.TryUnload(status, reloads: isFetching || status.Peers > 0);
        // Its peers have come and gone, and others may be waiting for the memory.
        if (isOverSoftLimit && status.Peers == 0 && usage.HasTransferred && !torrent.Reservations.Any)
            return owner.TryUnload(status, reloads: false);
        var timeout = isOverSoftLimit ? limits.IdleTimeout / (status.Peers > 0 ? 2 : 10)
            : status.Peers > 0 && stale < NegligibleTreeBytes ? limits.IdleTimeout * PeersFactor : limits.IdleTimeout;
        return usage.IdleTime >= timeout && usage.SinceFetching >= timeout && owner.TryUnload(status, reloads: false);
    }
}
