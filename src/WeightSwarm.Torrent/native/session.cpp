// The session's lifetime, settings, ports and counters.
#include "internal.hpp"
#include "linger.hpp"

#include <libtorrent/alert_types.hpp>
#include <libtorrent/extensions/ut_metadata.hpp>
#include <libtorrent/extensions/ut_pex.hpp>
#include <libtorrent/portmap.hpp>
#include <libtorrent/session_params.hpp>
#include <libtorrent/session_stats.hpp>
#include <libtorrent/version.hpp>

#include <cstdlib>

namespace {

// File names are UTF-8, as in .NET. Unless LANG ends in ".UTF-8", libtorrent replaces each character outside ASCII
// with a dot. It reads the variable once, so this runs when the library is loaded.
[[gnu::constructor]] void use_utf8_file_names()
{
    std::string_view const suffix = ".UTF-8";
    char const* const variable = std::getenv("LANG");
    std::string_view const locale = variable == nullptr ? "" : variable;
    if (locale.size() < suffix.size() || locale.substr(locale.size() - suffix.size()) != suffix)
        setenv("LANG", "C.UTF-8", 1);
}

// smart_ban is omitted because it bans the first of several peers at one address, whichever sent the bad block. Peers
// that contributed to a corrupt piece are asked for whole pieces afterwards, which identifies the sender.
void add_extensions(lt::session& session, bool plain_peers)
{
    // Always enabled, because magnet links need it.
    session.add_extension(&lt::create_ut_metadata_plugin);
    session.add_extension(&ws::create_linger_plugin);
    ws::add_reconnect_plugin(session);
    ws::add_absent_source_plugin(session);
    if (!plain_peers)
        session.add_extension(&lt::create_ut_pex_plugin);
}

// Unreadable state is ignored, and the DHT then bootstraps from scratch.
lt::session_params read_state(ws_span state)
{
    if (state.length == 0)
        return {};
    try {
        return lt::read_session_params(ws::chars_of(state), lt::session_handle::save_dht_state);
    } catch (lt::system_error const&) {
        return {};
    }
}

lt::session_params make_params(ws_span settings, ws_span state)
{
    auto params = read_state(state);
    params.settings = ws::parse_settings(ws::text_of(settings));
    params.settings.set_int(lt::settings_pack::alert_mask, static_cast<int>(
        static_cast<std::uint32_t>(ws::alert_categories)));
    params.extensions.clear();
    return params;
}

} // namespace

extern "C" {

char const* ws_libtorrent_version() noexcept
{
    return lt::version();
}

int32_t ws_libtorrent_is_patched() noexcept
{
#ifdef LIBTORRENT_WEIGHTSWARM_PATCH
    return 1;
#else
    return 0;
#endif
}

int32_t ws_session_create(ws_span settings, ws_span state, int32_t plain_peers, ws_session** out,
    ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto session = std::make_unique<ws_session>();
        auto params = make_params(settings, state);
        params.disk_io_constructor =
            ws::with_spans(ws::with_cut_files(session->cut_folders), session->span_layouts, session->volumes);
        session->session = std::make_unique<lt::session>(std::move(params));
        add_extensions(*session->session, plain_peers != 0);
        session->classes = ws::add_peer_classes(*session);
        auto* raw = session.get();
        session->session->set_alert_notify([raw] {
            std::lock_guard<std::mutex> lock(raw->alerts_mutex);
            raw->signalled = true;
            raw->alerts_ready.notify_one();
        });
        *out = session.release();
        return 0;
    });
}

int32_t ws_session_apply(ws_session* session, ws_span settings, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->session->apply_settings(ws::parse_settings(ws::text_of(settings)));
        return 0;
    });
}

int32_t ws_session_save_state(ws_session* session, ws_buffer* out, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const state = session->session->session_state(lt::session_handle::save_dht_state);
        auto const bytes = lt::write_session_params_buf(state, lt::session_handle::save_dht_state);
        *out = ws::to_buffer(bytes.data(), bytes.size());
        return 0;
    });
}

int32_t ws_stalled_volumes(ws_session* session, int32_t ms, ws_buffer* out, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const stalled = session->volumes->list_stalled(std::chrono::milliseconds(ms));
        *out = ws::to_buffer(stalled.data(), stalled.size() * sizeof(std::uint64_t));
        return 0;
    });
}

int32_t ws_session_listen_port(ws_session* session, ws_error* error) noexcept
{
    return ws::guarded(error, [&] { return static_cast<int32_t>(session->session->listen_port()); });
}

int32_t ws_session_listen_again(ws_session* session, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->session->reopen_network_sockets({});
        return 0;
    });
}

int32_t ws_session_pause(ws_session* session, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->session->pause();
        return 0;
    });
}

int32_t ws_session_resume(ws_session* session, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->session->resume();
        return 0;
    });
}

void ws_session_destroy(ws_session* session) noexcept
{
    if (session == nullptr)
        return;
    // The notifier uses ws_session, so libtorrent's threads must stop before its other members are destroyed.
    ws::guarded(nullptr, [&] {
        session->session->set_alert_notify([] {});
        session->session.reset();
        return 0;
    });
    delete session;
}

int32_t ws_counter_names(ws_buffer* out, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const metrics = lt::session_stats_metrics();
        std::vector<std::string> names(metrics.size());
        for (auto const& metric : metrics)
            names.at(static_cast<std::size_t>(metric.value_index)) = metric.name;
        std::string joined;
        for (auto const& name : names)
            joined += name + "\n";
        joined += "net.sent_loopback_payload_bytes\nnet.recv_loopback_payload_bytes\n";
        joined += "peer.incoming_public_connections\n";
        *out = ws::to_buffer(joined.data(), joined.size());
        return 0;
    });
}

int32_t ws_post_counters(ws_session* session, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->session->post_session_stats();
        return 0;
    });
}

int32_t ws_map_port(ws_session* session, int32_t port, int32_t* mappings, int32_t room, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const made = session->session->add_port_mapping(lt::portmap_protocol::tcp, port, port);
        auto const count = static_cast<int32_t>(made.size());
        for (int32_t i = 0; i < count && i < room; ++i)
            mappings[i] = static_cast<int>(made[static_cast<std::size_t>(i)]);
        return count;
    });
}

int32_t ws_unmap_port(ws_session* session, int32_t mapping, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->session->delete_port_mapping(lt::port_mapping_t(mapping));
        return 0;
    });
}

} // extern "C"
