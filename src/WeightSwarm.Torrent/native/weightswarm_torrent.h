/* A C ABI for libtorrent-rasterbar 2.0, for callers that cannot use C++.
 *
 * Rules
 *   - Every function returns a value below zero when it fails, and then fills in the ws_error (which may be NULL).
 *     No exception crosses the ABI.
 *   - A torrent is named by a 64-bit tag, chosen by the caller, not 0, and never used twice in one session.
 *   - Pointers passed in are read during the call only.
 *   - A returned ws_buffer belongs to the caller, who frees it with ws_buffer_free.
 *   - Alerts belong to the session until the next ws_pop_alerts. One thread waits for and pops alerts; all other
 *     functions may be called from any thread, until ws_session_destroy.
 *   - Structs have fixed sizes and no padding that differs between compilers; WS_ABI_VERSION changes with any of them.
 */
#ifndef WEIGHTSWARM_TORRENT_H
#define WEIGHTSWARM_TORRENT_H

#include <stdint.h>

#define WS_ABI_VERSION 12
#define WS_API __attribute__((visibility("default")))

#ifdef __cplusplus
#define WS_NOEXCEPT noexcept
extern "C" {
#else
#define WS_NOEXCEPT
#endif

typedef struct ws_session ws_session;

/* An error. category and message are null-terminated. */
typedef struct ws_error {
    int32_t code;
    char category[28];
    char message[480];
} ws_error;

typedef struct ws_buffer {
    uint8_t* data;
    int64_t length;
} ws_buffer;

typedef struct ws_span {
    const uint8_t* data;
    int64_t length;
} ws_span;

/* An address and a port. family is 4 or 6; an IPv4 address fills the first four bytes. */
typedef struct ws_endpoint {
    uint8_t address[16];
    uint16_t port;
    uint16_t family;
    uint32_t reserved;
} ws_endpoint;

/* Alert types, each with the members of ws_alert that it sets. All other members are zero. */
enum ws_alert_type {
    WS_ALERT_PIECE_VERIFIED = 1,     /* tag, a = piece */
    WS_ALERT_PIECE_FAILED = 2,       /* tag, a = piece */
    WS_ALERT_CHECKED = 3,            /* tag */
    WS_ALERT_FINISHED = 4,           /* tag */
    WS_ALERT_PAUSED = 5,             /* tag */
    WS_ALERT_REMOVED = 6,            /* tag; the torrent is gone and its files are closed */
    WS_ALERT_FILE_ERROR = 7,         /* tag, code, a = 1 when code is an errno, text = file, message */
    WS_ALERT_TORRENT_ERROR = 8,      /* tag, code, text = file, message */
    WS_ALERT_FLUSHED = 9,            /* tag */
    WS_ALERT_RESUME_DATA = 10,       /* tag, data */
    WS_ALERT_RESUME_DATA_FAILED = 11,/* tag, code, message */
    WS_ALERT_DHT_PEERS = 12,         /* data = the 20-byte key, then an array of ws_endpoint */
    WS_ALERT_PORT_MAPPED = 13,       /* TCP over IPv4 only; tag = 0 NAT-PMP, 1 UPnP; text = local address,
                                        a = mapping index for that protocol and address, b = external port,
                                        data = external address as text, if known */
    WS_ALERT_PORT_NOT_MAPPED = 14,   /* tag, text, a as above; code, message */
    WS_ALERT_COUNTERS = 15,          /* data = int64_t per counter, in the order of ws_counter_names */
    WS_ALERT_LISTENING = 16,         /* a = port, b = 0 TCP, 1 UDP */
    WS_ALERT_NOT_LISTENING = 17,     /* a = port, b = 0 TCP, 1 UDP, code, message */
    WS_ALERT_DROPPED = 18,           /* the queue overflowed: any other alert may be missing */
    WS_ALERT_RESUME_REJECTED = 19,   /* tag, code, text = file, message; a check of all files follows */
    WS_ALERT_UPLOADING = 20,         /* payload was sent; at most one in five seconds */
    WS_ALERT_PUBLIC_ADDRESS = 21,    /* data = an IPv4 address in 4 bytes, text = the DHT node that reports it */
    WS_ALERT_DHT_REPLY = 22,         /* a = the id given to ws_dht_query, data = the bencoded reply; empty if none */
};

typedef struct ws_alert {
    int32_t type;
    int32_t code;
    uint64_t tag;
    int64_t a;
    int64_t b;
    ws_span data;
    ws_span text;
    ws_span message;
} ws_alert;

enum ws_add_flags {
    WS_ADD_READ_ONLY = 1, /* never request a piece, never create or write a file */
    WS_ADD_PRIVATE = 2, /* no DHT, no peer exchange, no local discovery */
    WS_ADD_NO_CHECK = 4, /* trust the have-bitmap without checking the files; peers are accepted immediately */
    WS_ADD_SEQUENTIAL = 8, /* request pieces in order instead of rarest first */
    WS_ADD_NO_DHT = 16 /* never announce the torrent, nor look up its peers */
};

/* One of the save folders of a torrent that spans several (spanning_disk.hpp). */
typedef struct ws_folder {
    ws_span path;
    int32_t slice_pieces; /* as in ws_add */
    int32_t read_only;
    uint64_t volume;      /* as in ws_add */
} ws_folder;

typedef struct ws_add {
    uint64_t tag;
    ws_span metainfo;
    ws_span save_folder;
    ws_span resume_data;
    ws_span priorities;  /* one byte per piece, 0 to 7; empty: all 4 */
    ws_span have;        /* one byte per piece: 1 if the caller has verified it, otherwise 0; may be empty */
    int32_t flags;       /* ws_add_flags */
    int32_t upload_limit;   /* bytes per second; 0: none */
    int32_t download_limit; /* bytes per second; 0: none */
    int32_t max_connections; /* 0: only the session's limit applies */
    int32_t slice_pieces; /* pieces per slice, to split files at slice boundaries (cut_files.hpp); 0: no splitting */
    int32_t folder_count;     /* 0: every piece is in save_folder */
    ws_folder const* folders; /* the first is save_folder */
    ws_span piece_folders;    /* one byte per piece: an index into folders */
    uint64_t volume;          /* save_folder's volume; folders on one volume share disk threads and a write queue */
} ws_add;

/* The result of ws_metainfo_describe. */
typedef struct ws_metainfo {
    uint8_t v1[20];
    uint8_t v2[32];
    int32_t has_v1;
    int32_t has_v2;
    int32_t pieces;
    int64_t piece_length;
    int64_t total_bytes; /* pad files included */
} ws_metainfo;

enum ws_torrent_state { WS_STATE_CHECKING = 0, WS_STATE_DOWNLOADING = 1, WS_STATE_FINISHED = 2, WS_STATE_SEEDING = 3 };

enum ws_stopped {
    WS_STOPPED = 1,    /* exchanges no data with peers */
    WS_UPLOAD_ONLY = 2 /* requests no piece: added read-only, or a write failed */
};

typedef struct ws_status {
    int32_t state; /* ws_torrent_state */
    int32_t error_code;
    int32_t peers;
    int32_t stopped; /* ws_stopped */
    int64_t download_rate;
    int64_t upload_rate;
    int64_t total_wanted;
    int64_t total_wanted_done;
    int64_t total_downloaded;
    int64_t total_uploaded;
    char error[480];
} ws_status;

typedef struct ws_peer {
    ws_endpoint endpoint;
    int64_t downloaded;
    int64_t uploaded;
    int32_t pieces;
    int32_t seed;
    int32_t utp;
    char client[64];
} ws_peer;

/* One file of ws_metainfo_create. */
typedef struct ws_new_file {
    ws_span path;         /* relative to the torrent's folder, with '/' separators */
    int64_t length;
    ws_span piece_hashes; /* 32 bytes per piece of the file: its piece layer, or its root when it has one piece */
} ws_new_file;

WS_API int32_t ws_abi_version(void) WS_NOEXCEPT;
/* The version of the loaded libtorrent, such as "2.0.11.0", in static storage. */
WS_API char const* ws_libtorrent_version(void) WS_NOEXCEPT;
/* 1 if this library was built for the pinned libtorrent with our patches, and 0 if for the system's. */
WS_API int32_t ws_libtorrent_is_patched(void) WS_NOEXCEPT;
WS_API void ws_buffer_free(ws_buffer* buffer) WS_NOEXCEPT;

/* Session. settings: lines of name=value, with libtorrent's names. state: from ws_session_save_state; ignored if
 * empty or unreadable. A non-zero plain_peers disables peer exchange. */
WS_API int32_t ws_session_create(ws_span settings, ws_span state, int32_t plain_peers, ws_session** out,
    ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_session_apply(ws_session* session, ws_span settings, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_session_save_state(ws_session* session, ws_buffer* out, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_session_listen_port(ws_session* session, ws_error* error) WS_NOEXCEPT;
/* Opens sockets on the addresses that this machine has now, and closes those on others. */
WS_API int32_t ws_session_listen_again(ws_session* session, ws_error* error) WS_NOEXCEPT;
/* Sends TCP connections through device (an interface name or an address; empty: nowhere), and those to 127.0.0.0/8
 * from the address loopback. With a device, also disconnects and forgets all peers. The first call must precede the
 * first torrent. Not for concurrent use. */
WS_API int32_t ws_session_bind(ws_session* session, ws_span device, ws_span loopback, ws_error* error) WS_NOEXCEPT;
/* ranges is text with the first and last address of each range, separated by white space. Any peer at another address
 * is an outsider. Before the first call, no peer is. */
WS_API int32_t ws_session_set_members(ws_session* session, ws_span ranges, ws_error* error) WS_NOEXCEPT;
/* Has no BitTorrent connection with the addresses in these ranges, which are written likewise. */
WS_API int32_t ws_session_block(ws_session* session, ws_span ranges, ws_error* error) WS_NOEXCEPT;
/* Limits the upload to all outsiders, in bytes per second. 0 is unlimited, and a negative rate refuses them. */
WS_API int32_t ws_session_limit_outsiders(ws_session* session, int32_t rate, ws_error* error) WS_NOEXCEPT;
/* The payload bytes sent to each kind of peer since the session was created. Never blocks. */
WS_API int32_t ws_session_uploaded(ws_session* session, int64_t* members, int64_t* outsiders,
    ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_session_pause(ws_session* session, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_session_resume(ws_session* session, ws_error* error) WS_NOEXCEPT;
WS_API void ws_session_destroy(ws_session* session) WS_NOEXCEPT;

/* Called on libtorrent's network thread when a peer's handshake names an unknown torrent by these 20 bytes.
 * It may call ws_torrent_add with WS_ADD_NO_CHECK, and the peer then joins that torrent. It must not wait for any
 * thread that uses the session. */
typedef void (*ws_unknown_torrent)(void* context, const uint8_t* info_hash, const ws_endpoint* peer);
/* Called before that if the handshake is encrypted, with the SHA-1 of "req2" and the info-hash. Overwrites these 20
 * bytes with the info-hash and returns 1, or returns 0 if it knows no such torrent. */
typedef int32_t (*ws_resolve_hash)(void* context, uint8_t* hash);
WS_API int32_t ws_session_on_unknown_torrent(ws_session* session, ws_unknown_torrent callback, ws_resolve_hash resolve,
    void* context, ws_error* error) WS_NOEXCEPT;
/* Adds a torrent that has only a 20-byte info-hash and transfers nothing. */
WS_API int32_t ws_placeholder_add(ws_session* session, uint64_t tag, ws_span info_hash, ws_error* error) WS_NOEXCEPT;
/* Returns the process's freed heap memory to the system. */
WS_API void ws_trim_memory(void) WS_NOEXCEPT;

/* Alerts. Returns 1 if alerts are pending, or 0 after ws_wake or ms milliseconds. A negative ms means no timeout. */
WS_API int32_t ws_wait_alerts(ws_session* session, int32_t ms, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_pop_alerts(ws_session* session, const ws_alert** alerts, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_wake(ws_session* session, ws_error* error) WS_NOEXCEPT;

/* Lists the volumes that have disk jobs and have completed none for ms milliseconds, as uint64_t. Never blocks. */
WS_API int32_t ws_stalled_volumes(ws_session* session, int32_t ms, ws_buffer* out, ws_error* error) WS_NOEXCEPT;

/* Counters: names separated by '\n', in the order of the values of WS_ALERT_COUNTERS. */
WS_API int32_t ws_counter_names(ws_buffer* out, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_post_counters(ws_session* session, ws_error* error) WS_NOEXCEPT;

/* Port mapping (UPnP, NAT-PMP). Returns the number of mappings requested. room is the capacity of mappings. */
WS_API int32_t ws_map_port(ws_session* session, int32_t port, int32_t* mappings, int32_t room,
    ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_unmap_port(ws_session* session, int32_t mapping, ws_error* error) WS_NOEXCEPT;

/* DHT. key: 20 bytes. Results arrive as WS_ALERT_DHT_PEERS. Port 0 announces the session's own UDP port. */
WS_API int32_t ws_dht_add_node(ws_session* session, const ws_endpoint* node, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_dht_announce(ws_session* session, const uint8_t* key, int32_t port, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_dht_get_peers(ws_session* session, const uint8_t* key, ws_error* error) WS_NOEXCEPT;
/* Lists the routing table, as an array of ws_endpoint. */
WS_API int32_t ws_dht_nodes(ws_session* session, ws_buffer* out, ws_error* error) WS_NOEXCEPT;
/* Sends a bencoded query, to which libtorrent adds its node id. id must be above 0. from is the preferred local address
 * as text, or empty. Posts WS_ALERT_DHT_REPLY, unless the query could not be sent. */
WS_API int32_t ws_dht_query(ws_session* session, int64_t id, const ws_endpoint* node, ws_span query, ws_span from,
    ws_error* error) WS_NOEXCEPT;
/* Pings a few DHT nodes. Each reply that says where the ping came from posts WS_ALERT_PUBLIC_ADDRESS. */
WS_API int32_t ws_dht_probe_address(ws_session* session, ws_error* error) WS_NOEXCEPT;

/* Metainfo. */
WS_API int32_t ws_metainfo_describe(ws_span metainfo, ws_metainfo* out, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_metainfo_create(ws_span name, int64_t piece_length, const ws_new_file* files, int64_t file_count,
    ws_span v1_hashes, ws_buffer* out, ws_error* error) WS_NOEXCEPT;

/* Magnet links. No file data is fetched. ws_magnet_metainfo returns an empty buffer until a peer sends the metainfo. */
WS_API int32_t ws_magnet_add(ws_session* session, uint64_t tag, ws_span magnet, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_magnet_metainfo(ws_session* session, uint64_t tag, ws_buffer* out, ws_error* error) WS_NOEXCEPT;

/* Torrents. */
WS_API int32_t ws_torrent_add(ws_session* session, const ws_add* add, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_remove(ws_session* session, uint64_t tag, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_status(ws_session* session, uint64_t tag, ws_status* out, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_have(ws_session* session, uint64_t tag, uint8_t* out, int64_t room,
    ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_priorities(ws_session* session, uint64_t tag, uint8_t* out, int64_t room,
    ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_set_priorities(ws_session* session, uint64_t tag, ws_span priorities,
    ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_connect(ws_session* session, uint64_t tag, const ws_endpoint* peer,
    ws_error* error) WS_NOEXCEPT;
/* Announces the torrent in the DHT, and connects to the peers found there. */
WS_API int32_t ws_torrent_announce(ws_session* session, uint64_t tag, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_peers(ws_session* session, uint64_t tag, ws_buffer* out, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_limits(ws_session* session, uint64_t tag, int32_t upload, int32_t download,
    ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_add_web_seed(ws_session* session, uint64_t tag, ws_span url, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_remove_web_seed(ws_session* session, uint64_t tag, ws_span url,
    ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_add_tracker(ws_session* session, uint64_t tag, ws_span url, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_stop(ws_session* session, uint64_t tag, ws_error* error) WS_NOEXCEPT;
/* Rehashes all files, and restarts the torrent if an error had stopped it. */
WS_API int32_t ws_torrent_recheck(ws_session* session, uint64_t tag, int32_t read_only, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_flush(ws_session* session, uint64_t tag, ws_error* error) WS_NOEXCEPT;
WS_API int32_t ws_torrent_save_resume_data(ws_session* session, uint64_t tag, ws_error* error) WS_NOEXCEPT;

#ifdef __cplusplus
}
#endif
#endif
