using System.Net;

namespace WeightSwarm.Torrent;

/// <summary>
/// The BitTorrent engine as the daemon sees it. One contract test suite runs against every implementation. Thread-safe.
/// A torrent's key is its v2 info-hash (64 lower-case hex digits), or the v1 info-hash (40 digits) for a v1-only
/// torrent.
/// </summary>
public interface ITorrentEngine : IAsyncDisposable
{
    /// <summary>The TCP port on which peers reach this engine; 0 if it is not listening.</summary>
    int ListenPort { get; }

    /// <summary>Reads all events since startup, in order, until the engine is disposed. One reader only.</summary>
    IAsyncEnumerable<TorrentEvent> ReadEventsAsync(CancellationToken cancellation);

    /// <summary>Adds a torrent and returns its key. For an existing info-hash, only returns the key.</summary>
    /// <exception cref="TorrentEngineException">The engine rejects the metainfo, or the folder cannot be
    /// used.</exception>
    Task<string> AddAsync(TorrentSpec spec, CancellationToken cancellation);

    /// <summary>
    /// Removes a torrent and waits for its files to close, leaving them intact. Ignores unknown keys. It may be
    /// added again before the task completes.
    /// </summary>
    Task RemoveAsync(string key, CancellationToken cancellation);

    /// <summary>
    /// Loads an idle torrent before a peer connects. Needed for a peer that cannot retry its handshake, such as one in
    /// a tunnel. Does nothing if memory is short or the key is unknown.
    /// </summary>
    Task ExpectPeerAsync(string key, IPAddress peer, CancellationToken cancellation);

    /// <summary>Sets the priorities, one byte per piece: 0 (not wanted), or 1 (lowest) to 7 (highest).</summary>
    /// <exception cref="TorrentEngineException">The torrent is unknown, the count differs from its number of pieces, or
    /// a value is above 7.</exception>
    Task SetPiecePrioritiesAsync(string key, ReadOnlyMemory<byte> priorities, CancellationToken cancellation);

    /// <summary>Starts connecting to a peer for one torrent. Idempotent; a failed connection is not reported.</summary>
    Task ConnectPeerAsync(string key, IPEndPoint peer, CancellationToken cancellation);

    /// <summary>
    /// Makes all outgoing peer connections in the next 30 seconds try uTP first, as NAT hole punching requires. Has an
    /// effect only if <see cref="TorrentEngineOptions.DialsTcp"/> is set.
    /// </summary>
    Task PreferUtpAsync(CancellationToken cancellation);

    /// <summary>Returns the peers that are connected or being connected; null if the torrent is unknown.</summary>
    Task<IReadOnlyList<TorrentPeer>?> GetPeersAsync(string key, CancellationToken cancellation);

    /// <summary>
    /// Adds a web seed (BEP 19). The URL ends with a slash, and the engine appends TORRENT-NAME/PATH. The server must
    /// send the requested range or close the connection: after an HTTP error, an engine may stop requesting that file
    /// until the URL is added again.
    /// </summary>
    Task AddWebSeedAsync(string key, Uri url, CancellationToken cancellation);

    /// <summary>Removes a web seed. Unknown torrents and URLs are ignored.</summary>
    Task RemoveWebSeedAsync(string key, Uri url, CancellationToken cancellation);

    /// <summary>Returns a torrent's status, or null if it is unknown.</summary>
    Task<TorrentStatus?> GetStatusAsync(string key, CancellationToken cancellation);

    /// <summary>Returns whether each piece is present and verified; null if the torrent is unknown.</summary>
    Task<bool[]?> GetPiecesAsync(string key, CancellationToken cancellation);

    /// <summary>Waits until all verified blocks of the torrent are written to its files, without fsync.</summary>
    /// <exception cref="TorrentEngineException">The torrent is unknown, or a file error stopped it, in which case
    /// verified pieces may not be in the files.</exception>
    Task FlushAsync(string key, CancellationToken cancellation);

    /// <summary>
    /// Lists the <see cref="TorrentSpec.Volume"/> numbers that have reads or writes pending, and have completed none
    /// for <paramref name="duration"/>. Never blocks.
    /// </summary>
    IReadOnlyList<ulong> GetStalledVolumes(TimeSpan duration);

    /// <summary>Reopens the sockets after an address change, and renews the port mappings if needed.</summary>
    Task ListenAgainAsync(CancellationToken cancellation);

    /// <summary>Sets the engine-wide upload and download limits in bytes per second; 0 is unlimited.</summary>
    Task SetLimitsAsync(int uploadBytesPerSecond, int downloadBytesPerSecond, CancellationToken cancellation);

    /// <summary>
    /// Replaces the members' addresses. Any other peer is an outsider; before the first call, none is. Members get most
    /// of a limited upload, and the last quarter of the connections.
    /// </summary>
    Task SetMembersAsync(IReadOnlyCollection<AddressRange> members, CancellationToken cancellation);

    /// <summary>
    /// Limits the upload to all outsiders together; 0 is unlimited. Null refuses their requests, and disconnects those
    /// that have no wanted piece.
    /// </summary>
    Task LimitOutsidersAsync(int? bytesPerSecond, CancellationToken cancellation);

    /// <summary>Returns the piece data sent since the engine started. Never blocks.</summary>
    UploadedPayload GetUploaded();

    /// <summary>
    /// Pauses or resumes the engine. Pausing closes all peer connections and blocks new connections and file checks,
    /// but keeps the piece state. Idempotent.
    /// </summary>
    Task SetPausedAsync(bool isPaused, CancellationToken cancellation);

    /// <summary>Returns the engine's counters by name.</summary>
    Task<IReadOnlyDictionary<string, long>> GetCountersAsync(CancellationToken cancellation);

    /// <summary>
    /// Announces a loaded torrent in the DHT under each of its info-hashes, and connects to the peers found there. Does
    /// nothing for an unknown key, or with <see cref="TorrentEngineOptions.LeavesAnnouncingToCaller"/>.
    /// </summary>
    Task AnnounceAsync(string key, CancellationToken cancellation);

    /// <summary>
    /// Connects to the first few of the peers that the DHT has named for a torrent. An idle torrent is loaded only for
    /// new peers, and may have to wait. Unknown and private torrents are ignored.
    /// </summary>
    Task OfferPeersAsync(string key, IReadOnlyList<IPEndPoint> peers, CancellationToken cancellation);

    /// <summary>Returns the nodes in the DHT's routing table, of both IP versions.</summary>
    Task<IPEndPoint[]> ListDhtNodesAsync(CancellationToken cancellation);

    /// <summary>
    /// Sends a bencoded query (BEP 5) with the keys "q" and "a" from the engine's DHT node, and returns the whole reply
    /// with its keys in order; null after an error or 20 s at most. The bundled libtorrent prefers the local address
    /// <paramref name="from"/>.
    /// </summary>
    Task<byte[]?> QueryDhtAsync(
        IPEndPoint node, ReadOnlyMemory<byte> query, IPAddress? from, CancellationToken cancellation);

    /// <summary>
    /// Leaves other DHT nodes unanswered while the DHT sends more than this, including its own queries. The default and
    /// maximum is 32 kB/s.
    /// </summary>
    Task LimitDhtUploadAsync(long bytesPerSecond, CancellationToken cancellation);

    /// <summary>Adds a node to the DHT's routing table.</summary>
    Task AddDhtNodeAsync(IPEndPoint node, CancellationToken cancellation);

    /// <summary>Bootstraps the DHT again after starting offline. Does nothing if the DHT is disabled.</summary>
    Task BootstrapDhtAsync(CancellationToken cancellation);

    /// <summary>The IPv4 address from which DHT nodes last saw this engine's probes come; null if unknown.</summary>
    IPAddress? PublicAddress { get; }

    /// <summary>Asks a few DHT nodes for <see cref="PublicAddress"/>, without waiting for their replies.</summary>
    Task ProbeAddressAsync(CancellationToken cancellation);

    /// <summary>Saves the known DHT nodes and own DHT id for <see cref="TorrentEngineOptions.SavedState"/>.</summary>
    Task<byte[]> SaveStateAsync(CancellationToken cancellation);

    /// <summary>Announces <paramref name="port"/> under a 20-byte key in the mainline DHT (BEP 5).</summary>
    Task DhtAnnounceAsync(ReadOnlyMemory<byte> key, int port, CancellationToken cancellation);

    /// <summary>Returns any peers announced under a 20-byte key, taking at most <paramref name="wait"/>.</summary>
    Task<IReadOnlyList<IPEndPoint>> DhtLookupAsync(
        ReadOnlyMemory<byte> key, TimeSpan wait, CancellationToken cancellation);

    /// <summary>
    /// Asks the router (UPnP, NAT-PMP) to forward an external TCP port to a local port other than the engine's own, and
    /// keeps the mapping alive. Replaces any earlier request. <see cref="GetExternalPort"/> returns the result.
    /// </summary>
    Task MapPortAsync(int localPort, CancellationToken cancellation);

    /// <summary>
    /// Returns the external TCP port that the router forwards to a local port (the engine's own, or the one given to
    /// <see cref="MapPortAsync"/>); null if there is none.
    /// </summary>
    int? GetExternalPort(int localPort);

    /// <summary>
    /// The external IPv4 address that the router reported with its latest mapping; null if there is none. Only the
    /// bundled libtorrent passes it on.
    /// </summary>
    IPAddress? RouterAddress { get; }
}

/// <summary>The addresses of one family from <c>First</c> to <c>Last</c>, inclusive.</summary>
public sealed record AddressRange(IPAddress First, IPAddress Last);

/// <summary>The bytes of piece data sent to members and to outsiders.</summary>
public readonly record struct UploadedPayload(long Members, long Outsiders);

/// <summary>The configuration of an engine. Immutable.</summary>
public sealed record TorrentEngineOptions
{
    /// <summary>The default of <see cref="MaxOpenFiles"/>.</summary>
    public const int DefaultOpenFiles = 256;
    /// <summary>The default of <see cref="MaxConnections"/>.</summary>
    public const int DefaultConnections = 800;

    /// <summary>The mainline DHT's bootstrap nodes. qBittorrent has used the same three since May 2026.</summary>
    public static IReadOnlyList<string> StandardDhtNodes { get; } =
        ["dht.libtorrent.org:25401", "router.bt.ouinet.work:6881", "dht.transmissionbt.com:6881"];

    /// <summary>The listen endpoint. Port 0 picks a free port; :: means all IPv4 and IPv6 addresses.</summary>
    public required IPEndPoint Listen { get; init; }
    /// <summary>
    /// Restricts all traffic with other machines to one network interface. The engine polls this function for the
    /// interface's state, which is null while it is down. If set, <see cref="Listen"/> must be an IPv4 loopback
    /// address; the engine listens on its port both there and on the interface. TCP connections to 127.0.0.0/8 work
    /// even while the interface is down.
    /// </summary>
    public Func<BoundNetworkInterface?>? FindInterface { get; init; }
    /// <summary>
    /// The outside port that the owner forwards to the listen port. It overrides the router's mapping in
    /// <see cref="ITorrentEngine.GetExternalPort"/>.
    /// </summary>
    public int? ExternalPort { get; init; }
    /// <summary>
    /// Enables the DHT, local discovery, UPnP, NAT-PMP and uTP. Must be false if the engine listens only on loopback.
    /// No packet then leaves the machine unless <see cref="ITorrentEngine.ConnectPeerAsync"/> is given a remote
    /// address.
    /// </summary>
    public required bool UsesInternet { get; init; }
    /// <summary>
    /// Whether to dial with TCP only, except after <see cref="ITorrentEngine.PreferUtpAsync"/>. On a fast line,
    /// libtorrent's uTP reaches a fraction of TCP's rate.
    /// </summary>
    public bool DialsTcp { get; init; }
    /// <summary>Runs a DHT without bootstrap nodes even if <see cref="UsesInternet"/> is false. For tests.</summary>
    public bool PrivateDht { get; init; }

    /// <summary>Whether the DHT and peer exchange may be used. If false, it overrides the other options.</summary>
    public bool UsesDht { get; init; } = true;
    /// <summary>Whether to look for peers on the LAN, if <see cref="UsesInternet"/> is set.</summary>
    public bool UsesLocalDiscovery { get; init; } = true;
    /// <summary>
    /// Whether the engine is read-only in the DHT (BEP 43) and maps no port on the router, so that neither is left
    /// with a dead address. It can still look up and announce torrents.
    /// </summary>
    public bool IsTemporary { get; init; }

    /// <summary>The address ranges in which no peer is dialled or accepted.</summary>
    public IReadOnlyList<IPNetwork> Blocked { get; init; } = [];
    /// <summary>
    /// DHT bootstrap nodes as HOST:PORT. If empty, the well-known mainline nodes are used. Ignored if the DHT is
    /// disabled.
    /// </summary>
    public IReadOnlyList<string> DhtNodes { get; init; } = [];
    /// <summary>
    /// Whether the engine neither announces its torrents in the DHT nor looks up their peers, because the caller does
    /// that with <see cref="ITorrentEngine.QueryDhtAsync"/>.
    /// </summary>
    public bool LeavesAnnouncingToCaller { get; init; }
    /// <summary>Called when an upload starts, and every five seconds while it lasts. It must not block.</summary>
    public Action? OnUploading { get; init; }
    /// <summary>The version used in the user agent and the peer id prefix.</summary>
    public string Version { get; init; } = typeof(TorrentEngineOptions).Assembly.GetName().Version!.ToString(3);
    /// <summary>Number of disk I/O threads for each volume; 0 means one per processor, and at least two.</summary>
    public int DiskThreads { get; init; }
    /// <summary>Maximum number of open files, over all torrents; at least 2.</summary>
    public int MaxOpenFiles { get; init; } = DefaultOpenFiles;
    /// <summary>Maximum number of connections to peers and web seeds, over all torrents; at least 2.</summary>
    public int MaxConnections { get; init; } = DefaultConnections;
    /// <summary>Memory limits for torrents that are loaded on demand (<see cref="TorrentSpec.Stored"/>).</summary>
    public TorrentMemoryLimits Memory { get; init; } = new();
    /// <summary>Overrides of libtorrent's settings, such as "aio_threads=4". Used for benchmarks.</summary>
    public IReadOnlyList<string> Settings { get; init; } = [];
    /// <summary>DHT state saved by <see cref="ITorrentEngine.SaveStateAsync"/>; ignored if unreadable.</summary>
    public ReadOnlyMemory<byte> SavedState { get; init; }
}

/// <summary>Describes a torrent to add. Immutable.</summary>
public sealed record TorrentSpec
{
    /// <summary>The complete .torrent file, already validated by this project's parser.</summary>
    public ReadOnlyMemory<byte> Metainfo { get; init; }
    /// <summary>
    /// A .torrent file on disk, given instead of <see cref="Metainfo"/> so that the torrent needs memory only while it
    /// is in use. If set, no <see cref="PieceVerified"/> is raised for the <see cref="VerifiedPieces"/>.
    /// </summary>
    public OnDiskMetainfo? Stored { get; init; }
    /// <summary>
    /// Whether to add the torrent without reading its .torrent or data files. Applies only if <see cref="Stored"/> is
    /// set and nothing is to be downloaded. The caller must have checked that the files holding the
    /// <see cref="VerifiedPieces"/> exist.
    /// </summary>
    public bool StartsIdle { get; init; }
    /// <summary>The absolute path of the folder that contains, or will contain, the torrent's own folder.</summary>
    public required string SaveFolder { get; init; }

    /// <summary>
    /// Whether the caller knows that <see cref="SaveFolder"/> exists. Adding the torrent then never waits for its disk.
    /// </summary>
    public bool HasSaveFolder { get; init; }

    /// <summary>
    /// A caller-chosen number for the disk of <see cref="SaveFolder"/>. Each number has its own I/O threads and write
    /// queue, so a disk that hangs delays only the torrents that use its number.
    /// </summary>
    public ulong Volume { get; init; }
    /// <summary>
    /// The number of torrent pieces per model slice, for volumes without sparse files; otherwise 0. If set, a file that
    /// spans several slices is stored as a folder of the same name with one file per slice: PATH/slice-00012.
    /// </summary>
    public int SlicePieces { get; init; }
    /// <summary>
    /// The 2 to 256 folders over which the torrent's pieces are spread, starting with <see cref="SaveFolder"/>; empty
    /// if it uses only that one. A file error reports its path under the first folder, whichever folder failed.
    /// </summary>
    public IReadOnlyList<TorrentSaveFolder> Folders { get; init; } = [];
    /// <summary>For each piece, the index of the one entry of <see cref="Folders"/> that stores it.</summary>
    public ReadOnlyMemory<byte> PieceFolders { get; init; }
    /// <summary>Initial priorities, one byte per piece: 0 (not wanted) to 7. If empty, all are normal.</summary>
    public ReadOnlyMemory<byte> PiecePriorities { get; init; }
    /// <summary>
    /// The pieces that the caller verified earlier and knows to be unchanged; they are not hashed again. If this is
    /// empty, the engine checks the folder's contents.
    /// </summary>
    public IReadOnlyList<bool> VerifiedPieces { get; init; } = [];
    /// <summary>Whether to upload only, never writing to the folder. Used for the user's own files.</summary>
    public bool ReadOnly { get; init; }
    /// <summary>
    /// Whether to disable the DHT, peer exchange and local discovery, leaving
    /// <see cref="ITorrentEngine.ConnectPeerAsync"/> and incoming connections. While an engine has a private torrent,
    /// it encrypts all its connections, and refuses peers that cannot.
    /// </summary>
    public bool Private { get; init; }

    /// <summary>Set by the engine, from <see cref="TorrentEngineOptions.LeavesAnnouncingToCaller"/>.</summary>
    internal bool SkipsDht { get; init; }

    /// <summary>Whether to request each peer's pieces in order instead of rarest first.</summary>
    public bool Sequential { get; init; }
    /// <summary>URLs of HTTP or UDP trackers to use. Those in <see cref="Metainfo"/> are never used.</summary>
    public IReadOnlyList<string> Trackers { get; init; } = [];
    /// <summary>
    /// A caller-chosen number that this torrent's events carry. It identifies stale events that are still in flight
    /// after a torrent has been removed and added again.
    /// </summary>
    public long AdditionId { get; init; }

    /// <summary>Returns the complete .torrent file.</summary>
    /// <exception cref="IOException">The stored file cannot be read.</exception>
    public ReadOnlyMemory<byte> ReadMetainfo() => Stored is null ? Metainfo : Stored.Read();
}

/// <summary>One of the folders over which a torrent's pieces are spread.</summary>
/// <param name="Path">As <see cref="TorrentSpec.SaveFolder"/>.</param>
/// <param name="SlicePieces">As <see cref="TorrentSpec.SlicePieces"/>.</param>
/// <param name="ReadOnly">Whether nothing may be created there. Give its missing pieces priority 0.</param>
/// <param name="Volume">As <see cref="TorrentSpec.Volume"/>.</param>
public sealed record TorrentSaveFolder(string Path, int SlicePieces, bool ReadOnly, ulong Volume = 0);

/// <summary>
/// A snapshot of one torrent's state. "Finished" means that it has all wanted pieces, and <c>Error</c> is empty unless
/// an error stopped it. Transfer rates and totals count payload only; the totals cover this session, and the download
/// total includes wasted bytes.
/// </summary>
public sealed record TorrentStatus(
    string Key, TorrentState State, string Error, int Peers, long DownloadBytesPerSecond, long TotalWantedBytes,
    long TotalWantedDoneBytes, long TotalDownloadedBytes, long TotalUploadedBytes)
{
    /// <summary>The engine's message for <see cref="HasHashConflict"/>.</summary>
    public const string HashConflict = "v1 and v2 hashes do not describe the same data";

    /// <summary>Whether the torrent stopped because data matched only one of its v1 and v2 hashes.</summary>
    public bool HasHashConflict => Error.EndsWith(HashConflict, StringComparison.Ordinal);
}

/// <summary>
/// A connected peer, with the client name it reports, the number of pieces it has, and the payload that it has sent
/// over this connection.
/// </summary>
public sealed record TorrentPeer(IPEndPoint Address, string Client, int Pieces, long DownloadedBytes, bool IsUtp);

/// <summary>The lifecycle state of a torrent.</summary>
public enum TorrentState
{
    /// <summary>Reading and hashing the folder's contents.</summary>
    Checking,
    /// <summary>Some wanted pieces are missing.</summary>
    Downloading,
    /// <summary>The torrent has every wanted piece.</summary>
    Finished,
    /// <summary>The torrent has every piece.</summary>
    Seeding,
    /// <summary>A file error stopped the torrent; <see cref="TorrentStatus.Error"/> describes it.</summary>
    Error,
}

/// <summary>An event for one torrent.</summary>
public abstract record TorrentEvent(string Key)
{
    /// <summary>
    /// The torrent's <see cref="TorrentSpec.AdditionId"/>, for recognising events from before it was re-added.
    /// </summary>
    public long AdditionId { get; init; }
}

/// <summary>
/// A piece that was received, or found by a check, matches its hash. Its bytes are guaranteed to be in the files only
/// after <see cref="ITorrentEngine.FlushAsync"/>.
/// </summary>
public sealed record PieceVerified(string Key, int Piece) : TorrentEvent(Key);

/// <summary>A received piece does not match its hash and will be requested again.</summary>
public sealed record PieceHashFailed(string Key, int Piece) : TorrentEvent(Key);

/// <summary>The folder check has finished; the torrent can now upload and download.</summary>
public sealed record TorrentChecked(string Key) : TorrentEvent(Key);

/// <summary>All wanted pieces are present.</summary>
internal sealed record TorrentFinished(string Key) : TorrentEvent(Key);

/// <summary>
/// A file read or write failed, and the torrent has stopped. It requests nothing, and after a failed read it also
/// serves nothing. To restart it, remove it and add it again. <c>Message</c> comes from the system, and
/// <c>NoSpace</c> means ENOSPC or EDQUOT.
/// </summary>
public sealed record TorrentFileError(string Key, string File, string Message, bool NoSpace) : TorrentEvent(Key)
{
    /// <summary>Whether the disk or its file system is faulty (EIO or EUCLEAN).</summary>
    public bool IsDiskError { get; init; }

    /// <summary>The errno of the failed call; 0 if the system reported none, as for a file that is too short.</summary>
    public int Errno { get; init; }
}

/// <summary>Thrown when the torrent engine rejects a call. The message gives the cause.</summary>
public sealed class TorrentEngineException(string message, Exception? inner = null) : Exception(message, inner);
