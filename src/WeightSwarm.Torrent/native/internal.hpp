// Declarations shared within this library. None of them is part of the ABI.
#pragma once

#include "cut_files.hpp"
#include "spanning_disk.hpp"
#include "weightswarm_torrent.h"

#include <atomic>
#include <condition_variable>
#include <cstring>
#include <deque>
#include <exception>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <libtorrent/add_torrent_params.hpp>
#include <libtorrent/alert.hpp>
#include <libtorrent/error_code.hpp>
#include <libtorrent/session.hpp>
#include <libtorrent/settings_pack.hpp>
#include <libtorrent/socket.hpp>
#include <libtorrent/torrent_handle.hpp>
#include <libtorrent/torrent_info.hpp>

// Never defined: a torrent's userdata is its tag, cast to a pointer to this type.
struct ws_tag;
// Likewise for the id of a DHT query.
struct ws_query_id;

namespace ws {
class binding;
class peer_classes;
}

struct ws_session {
    std::shared_ptr<ws::cut_folders> cut_folders = std::make_shared<ws::cut_folders>();
    std::shared_ptr<ws::span_layouts> span_layouts = std::make_shared<ws::span_layouts>();
    std::shared_ptr<ws::volume_monitor> volumes = std::make_shared<ws::volume_monitor>();
    // Payload exchanged over loopback: with tunnels, the web seed proxy and local clients.
    std::atomic<std::int64_t> loopback_sent{0}, loopback_received{0};
    // Peers that connected from a public address and asked for data.
    std::atomic<std::int64_t> public_callers{0};
    // Whether a WS_ALERT_UPLOADING is due.
    std::atomic<bool> has_uploaded{false};
    std::unique_ptr<lt::session> session;
    std::shared_ptr<ws::peer_classes> classes;
    // Null unless ws_session_bind was called.
    std::shared_ptr<ws::binding> binding;

    // Guards torrents, adding and removing. Never held while waiting for the network thread, which may add torrents.
    std::mutex torrents_mutex;
    std::map<std::uint64_t, lt::torrent_handle> torrents;
    // Torrents whose handle is not known yet, although their first alerts may already have been posted.
    std::set<std::uint64_t> adding;
    std::condition_variable added;
    // Removed, but libtorrent still holds them: their files may be open.
    std::vector<std::pair<std::uint64_t, lt::torrent_handle>> removing;
    std::chrono::steady_clock::time_point last_removal;

    // Guards signalled; notified when libtorrent has alerts, and by ws_wake.
    std::mutex alerts_mutex;
    std::condition_variable alerts_ready;
    bool signalled = false;

    // The results of the last ws_pop_alerts. Only the thread that pops alerts may access them.
    std::vector<lt::alert*> popped;
    std::vector<ws_alert> alerts;
    std::deque<std::vector<char>> storage;
};

namespace ws {

constexpr auto alert_categories = lt::alert_category::error | lt::alert_category::status
    | lt::alert_category::storage | lt::alert_category::piece_progress | lt::alert_category::port_mapping
    | lt::alert_category::dht_operation;

// An error raised by this library rather than by libtorrent. It has only a message.
struct failure : std::runtime_error {
    using std::runtime_error::runtime_error;
};

void fill_error(ws_error* out, std::exception_ptr cause) noexcept;

// Runs body, which must return zero or more, and converts any exception to a ws_error.
template <typename Body>
std::int32_t guarded(ws_error* error, Body&& body) noexcept
{
    try {
        return body();
    } catch (...) {
        fill_error(error, std::current_exception());
        return -1;
    }
}

template <std::size_t Size>
void copy_text(char (&out)[Size], std::string_view text) noexcept
{
    std::size_t const length = text.size() < Size - 1 ? text.size() : Size - 1;
    std::memcpy(out, text.data(), length);
    std::memset(out + length, 0, Size - length);
}

inline std::string_view text_of(ws_span span) noexcept
{
    return {reinterpret_cast<char const*>(span.data), static_cast<std::size_t>(span.length)};
}

inline lt::span<char const> chars_of(ws_span span) noexcept
{
    return {reinterpret_cast<char const*>(span.data), static_cast<std::ptrdiff_t>(span.length)};
}

ws_buffer to_buffer(void const* data, std::size_t length);
ws_endpoint to_endpoint(lt::tcp::endpoint const& endpoint) noexcept;
lt::tcp::endpoint from_endpoint(ws_endpoint const& endpoint);

// Runs a step on the network thread, after libtorrent has finished the current one. Errors are ignored, because the
// torrent may have been removed by then.
void post_step(lt::session_handle session, std::function<void()> step);

void add_absent_source_plugin(lt::session_handle session);
void add_reconnect_plugin(lt::session_handle session);
// Dials a torrent's new peers without waiting for libtorrent's next round. Does nothing with the system's libtorrent.
void hasten_dial(lt::session_handle session, lt::torrent_handle torrent);

// Puts every peer in the members' class, until ws_session_set_members is called.
std::shared_ptr<peer_classes> add_peer_classes(ws_session& owner);

lt::settings_pack parse_settings(std::string_view lines);

// Adds a torrent under a tag. May be called on the network thread.
void add(ws_session& session, std::uint64_t tag, lt::add_torrent_params params);

// Returns the torrent with this tag. Throws ws::failure if there is none.
lt::torrent_handle find(ws_session* session, std::uint64_t tag);

// Loads only a metainfo's info dictionary and piece layers. Rejects input that is unsafe for libtorrent 2.0.8.
std::shared_ptr<lt::torrent_info> load_metainfo(ws_span metainfo);

} // namespace ws
