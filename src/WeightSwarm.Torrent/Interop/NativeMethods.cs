using System.Runtime.InteropServices;

namespace WeightSwarm.Torrent.Interop;

/// <summary>Declarations of the functions in native/weightswarm_torrent.h.</summary>
internal static unsafe partial class NativeMethods
{
    public const int AbiVersion = 12;

    private const string Library = "weightswarm_torrent";

    [LibraryImport(Library)]
    public static partial int ws_abi_version();

    [LibraryImport(Library)]
    public static partial nint ws_libtorrent_version();

    [LibraryImport(Library)]
    public static partial int ws_libtorrent_is_patched();

    [LibraryImport(Library)]
    public static partial void ws_buffer_free(NativeBuffer* buffer);

    [LibraryImport(Library)]
    public static partial int ws_session_create(
        NativeSpan settings, NativeSpan state, int plainPeers, out nint session, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_apply(
        LibtorrentSessionHandle session, NativeSpan settings, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_save_state(
        LibtorrentSessionHandle session, out NativeBuffer state, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_bind(
        LibtorrentSessionHandle session, NativeSpan device, NativeSpan loopback, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_listen_again(LibtorrentSessionHandle session, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_set_members(
        LibtorrentSessionHandle session, NativeSpan ranges, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_block(
        LibtorrentSessionHandle session, NativeSpan ranges, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_limit_outsiders(
        LibtorrentSessionHandle session, int rate, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_uploaded(
        LibtorrentSessionHandle session, out long members, out long outsiders, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_pause(LibtorrentSessionHandle session, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_session_resume(LibtorrentSessionHandle session, out NativeError error);

    [LibraryImport(Library)]
    public static partial void ws_session_destroy(nint session);

    [LibraryImport(Library)]
    public static partial int ws_session_on_unknown_torrent(
        LibtorrentSessionHandle session, delegate* unmanaged<nint, byte*, NativeEndpoint*, void> callback,
        delegate* unmanaged<nint, byte*, int> resolve, nint context, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_placeholder_add(
        LibtorrentSessionHandle session, ulong tag, NativeSpan infoHash, out NativeError error);

    [LibraryImport(Library)]
    public static partial void ws_trim_memory();

    [LibraryImport(Library)]
    public static partial int ws_wait_alerts(LibtorrentSessionHandle session, int milliseconds, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_pop_alerts(
        LibtorrentSessionHandle session, out NativeAlert* alerts, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_wake(LibtorrentSessionHandle session, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_stalled_volumes(
        LibtorrentSessionHandle session, int ms, out NativeBuffer volumes, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_counter_names(out NativeBuffer names, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_post_counters(LibtorrentSessionHandle session, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_map_port(
        LibtorrentSessionHandle session, int port, Span<int> mappings, int capacity, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_unmap_port(LibtorrentSessionHandle session, int mapping, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_dht_add_node(
        LibtorrentSessionHandle session, in NativeEndpoint node, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_dht_announce(
        LibtorrentSessionHandle session, ReadOnlySpan<byte> key, int port, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_dht_get_peers(
        LibtorrentSessionHandle session, ReadOnlySpan<byte> key, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_dht_nodes(
        LibtorrentSessionHandle session, out NativeBuffer nodes, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_dht_query(
        LibtorrentSessionHandle session, long id, in NativeEndpoint node, NativeSpan query, NativeSpan from,
        out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_dht_probe_address(LibtorrentSessionHandle session, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_metainfo_describe(
        NativeSpan metainfo, out NativeMetainfo result, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_metainfo_create(
        NativeSpan name, long pieceLength, ReadOnlySpan<NativeMetainfoInputFile> files, long fileCount,
        NativeSpan v1Hashes, out NativeBuffer metainfo, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_magnet_add(
        LibtorrentSessionHandle session, ulong tag, NativeSpan magnet, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_magnet_metainfo(
        LibtorrentSessionHandle session, ulong tag, out NativeBuffer metainfo, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_add(
        LibtorrentSessionHandle session, in NativeAddTorrentParams add, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_remove(LibtorrentSessionHandle session, ulong tag, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_status(
        LibtorrentSessionHandle session, ulong tag, out NativeTorrentStatus status, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_have(
        LibtorrentSessionHandle session, ulong tag, Span<byte> pieces, long capacity, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_priorities(
        LibtorrentSessionHandle session, ulong tag, Span<byte> priorities, long capacity, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_set_priorities(
        LibtorrentSessionHandle session, ulong tag, NativeSpan priorities, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_announce(LibtorrentSessionHandle session, ulong tag, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_connect(
        LibtorrentSessionHandle session, ulong tag, in NativeEndpoint peer, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_peers(
        LibtorrentSessionHandle session, ulong tag, out NativeBuffer peers, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_add_web_seed(
        LibtorrentSessionHandle session, ulong tag, NativeSpan url, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_remove_web_seed(
        LibtorrentSessionHandle session, ulong tag, NativeSpan url, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_add_tracker(
        LibtorrentSessionHandle session, ulong tag, NativeSpan url, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_stop(LibtorrentSessionHandle session, ulong tag, out NativeError error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_flush(LibtorrentSessionHandle session, ulong tag, out NativeError error);
}
