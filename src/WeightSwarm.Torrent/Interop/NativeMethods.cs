using System.Runtime.InteropServices;

namespace WeightSwarm.Torrent.Interop;

/// <summary>Declarations of the functions in native/weightswarm_torrent.h.</summary>
internal static unsafe partial class NativeMethods
{
    public const int AbiVersion = 6;

    private const string Library = "weightswarm_torrent";

    [LibraryImport(Library)]
    public static partial int ws_abi_version();

    [LibraryImport(Library)]
    public static partial void ws_buffer_free(NativeBuffer* buffer);

    [LibraryImport(Library)]
    public static partial int ws_session_create(
        NativeSpan settings, NativeSpan state, int plainPeers, nint* session, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_session_apply(
        LibtorrentSessionHandle session, NativeSpan settings, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_session_save_state(
        LibtorrentSessionHandle session, NativeBuffer* state, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_session_bind(
        LibtorrentSessionHandle session, NativeSpan device, NativeSpan loopback, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_session_listen_again(LibtorrentSessionHandle session, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_session_pause(LibtorrentSessionHandle session, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_session_resume(LibtorrentSessionHandle session, NativeError* error);

    [LibraryImport(Library)]
    public static partial void ws_session_destroy(nint session);

    [LibraryImport(Library)]
    public static partial int ws_session_on_unknown_torrent(
        LibtorrentSessionHandle session, delegate* unmanaged<nint, byte*, NativeEndpoint*, void> callback, nint context,
        NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_placeholder_add(
        LibtorrentSessionHandle session, ulong tag, NativeSpan v1, NativeSpan v2, NativeError* error);

    [LibraryImport(Library)]
    public static partial void ws_trim_memory();

    [LibraryImport(Library)]
    public static partial int ws_wait_alerts(LibtorrentSessionHandle session, int milliseconds, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_pop_alerts(LibtorrentSessionHandle session, NativeAlert** alerts, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_wake(LibtorrentSessionHandle session, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_stalled_volumes(
        LibtorrentSessionHandle session, int ms, NativeBuffer* volumes, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_counter_names(NativeBuffer* names, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_post_counters(LibtorrentSessionHandle session, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_map_port(
        LibtorrentSessionHandle session, int port, int* mappings, int capacity, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_unmap_port(LibtorrentSessionHandle session, int mapping, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_dht_add_node(
        LibtorrentSessionHandle session, NativeEndpoint* node, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_dht_announce(
        LibtorrentSessionHandle session, byte* key, int port, int seed, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_dht_get_peers(LibtorrentSessionHandle session, byte* key, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_metainfo_describe(NativeSpan metainfo, NativeMetainfo* result, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_metainfo_create(
        NativeSpan name, long pieceLength, NativeMetainfoInputFile* files, long fileCount, NativeSpan v1Hashes,
        NativeBuffer* metainfo, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_magnet_add(
        LibtorrentSessionHandle session, ulong tag, NativeSpan magnet, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_magnet_metainfo(
        LibtorrentSessionHandle session, ulong tag, NativeBuffer* metainfo, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_add(
        LibtorrentSessionHandle session, NativeAddTorrentParams* add, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_remove(LibtorrentSessionHandle session, ulong tag, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_status(
        LibtorrentSessionHandle session, ulong tag, NativeTorrentStatus* status, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_have(
        LibtorrentSessionHandle session, ulong tag, byte* pieces, long capacity, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_priorities(
        LibtorrentSessionHandle session, ulong tag, byte* priorities, long capacity, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_set_priorities(
        LibtorrentSessionHandle session, ulong tag, NativeSpan priorities, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_deadline(
        LibtorrentSessionHandle session, ulong tag, int piece, int milliseconds, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_announce(
        LibtorrentSessionHandle session, ulong tag, int port, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_connect(
        LibtorrentSessionHandle session, ulong tag, NativeEndpoint* peer, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_peers(
        LibtorrentSessionHandle session, ulong tag, NativeBuffer* peers, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_add_web_seed(
        LibtorrentSessionHandle session, ulong tag, NativeSpan url, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_remove_web_seed(
        LibtorrentSessionHandle session, ulong tag, NativeSpan url, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_add_tracker(
        LibtorrentSessionHandle session, ulong tag, NativeSpan url, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_stop(LibtorrentSessionHandle session, ulong tag, NativeError* error);

    [LibraryImport(Library)]
    public static partial int ws_torrent_flush(LibtorrentSessionHandle session, ulong tag, NativeError* error);
}
