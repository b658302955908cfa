// Support for torrents that the caller keeps on disk and adds only when a peer asks for them.
#include "internal.hpp"

#include <cstdlib>
#ifdef __GLIBC__
#include <malloc.h>
#endif

#include <libtorrent/add_torrent_params.hpp>
#include <libtorrent/extensions.hpp>
#include <libtorrent/peer_connection_handle.hpp>
#include <libtorrent/torrent_flags.hpp>
#include <libtorrent/version.hpp>

namespace ws {

static lt::add_torrent_params describe_placeholder(lt::sha1_hash const& hash)
{
    lt::add_torrent_params params;
    params.info_hashes.v1 = hash;
    // Even if a peer sends the metadata, nothing is requested, and nothing can be created below this path.
    params.flags = lt::torrent_flags::default_dont_download | lt::torrent_flags::upload_mode
        | lt::torrent_flags::duplicate_is_error | lt::torrent_flags::disable_dht | lt::torrent_flags::disable_pex
        | lt::torrent_flags::disable_lsd;
    params.save_path = "/dev/null";
    return params;
}

// Runs on libtorrent's network thread, where calls to the session take effect before they return.
class unknown_torrent_plugin final : public lt::plugin {
public:
    unknown_torrent_plugin(ws_unknown_torrent callback, ws_resolve_hash resolve, void* context)
        : callback_(callback), resolve_(resolve), context_(context)
    {
    }

    void added(lt::session_handle const& session) override { session_ = session; }

#ifdef LIBTORRENT_WEIGHTSWARM_PATCH
    lt::sha1_hash resolve_obfuscated_hash(lt::sha1_hash const& obfuscated) override
    {
        auto hash = obfuscated;
        auto const is_known = resolve_(context_, reinterpret_cast<std::uint8_t*>(hash.data())) != 0;
        return is_known ? hash : lt::sha1_hash();
    }
#endif

    bool on_unknown_torrent(
        lt::info_hash_t const& hashes, lt::peer_connection_handle const& peer, lt::add_torrent_params& params) override
    {
        auto const hash = hashes.get_best();
        auto const endpoint = to_endpoint(peer.remote());
        // Adding a torrent posts one alert for each piece that it has, which could overflow the queue.
        set_alert_mask(alert_categories & ~lt::alert_category::piece_progress);
        callback_(context_, reinterpret_cast<std::uint8_t const*>(hash.data()), &endpoint);
        set_alert_mask(alert_categories);
        auto const added = session_.find_torrent(hash);
        if (!added.is_valid())
            return false;
        // libtorrent finds that this is a duplicate, and attaches the peer to the torrent that was just added.
        params.info_hashes = added.info_hashes();
        params.flags = {};
        return true;
    }

private:
    void set_alert_mask(lt::alert_category_t mask)
    {
        lt::settings_pack settings;
        settings.set_int(lt::settings_pack::alert_mask, static_cast<int>(static_cast<std::uint32_t>(mask)));
        session_.apply_settings(std::move(settings));
    }

    lt::session_handle session_;
    ws_unknown_torrent callback_;
    ws_resolve_hash resolve_;
    void* context_;
};

} // namespace ws

extern "C" {

int32_t ws_session_on_unknown_torrent(ws_session* session, ws_unknown_torrent callback, ws_resolve_hash resolve,
    void* context, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
#ifdef __GLIBC__
        // glibc raises both thresholds after a large block is freed, and then keeps up to 64 MB in each of its arenas.
        mallopt(M_MMAP_THRESHOLD, 4 << 20);
        mallopt(M_TRIM_THRESHOLD, 4 << 20);
#endif
        session->session->add_extension(std::make_shared<ws::unknown_torrent_plugin>(callback, resolve, context));
        return 0;
    });
}

int32_t ws_placeholder_add(ws_session* session, uint64_t tag, ws_span info_hash, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        if (info_hash.length != 20)
            throw ws::failure("an info-hash has the wrong length");
        ws::add(*session, tag, ws::describe_placeholder(lt::sha1_hash(ws::chars_of(info_hash))));
        return 0;
    });
}

void ws_trim_memory(void) noexcept
{
#ifdef __GLIBC__
    malloc_trim(0);
#endif
}

} // extern "C"
