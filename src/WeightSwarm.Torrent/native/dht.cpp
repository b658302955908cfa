// The mainline DHT (BEP 5): nodes, announces and look-ups.
#include "internal.hpp"

#include <algorithm>
#include <random>

#include <libtorrent/entry.hpp>
#include <libtorrent/kademlia/announce_flags.hpp>
#include <libtorrent/session_params.hpp>
#include <libtorrent/sha1_hash.hpp>

namespace {

lt::sha1_hash key_of(uint8_t const* key)
{
    return lt::sha1_hash(reinterpret_cast<char const*>(key));
}

} // namespace

extern "C" {

int32_t ws_dht_add_node(ws_session* session, ws_endpoint const* node, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const endpoint = ws::from_endpoint(*node);
        session->session->add_dht_node({endpoint.address().to_string(), endpoint.port()});
        return 0;
    });
}

int32_t ws_dht_announce(ws_session* session, uint8_t const* key, int32_t port, int32_t seed, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto flags = seed != 0 ? lt::dht::announce::seed : lt::dht::announce_flags_t{};
        if (port == 0)
            flags |= lt::dht::announce::implied_port;
        session->session->dht_announce(key_of(key), port, flags);
        return 0;
    });
}

int32_t ws_dht_get_peers(ws_session* session, uint8_t const* key, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->session->dht_get_peers(key_of(key));
        return 0;
    });
}

int32_t ws_dht_probe_address(ws_session* session, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        constexpr std::size_t max_asked = 3;
        auto nodes = session->session->session_state(lt::session_handle::save_dht_state).dht_state.nodes;
        auto const is_v6 = [](auto const& node) { return node.address().is_v6(); };
        nodes.erase(std::remove_if(nodes.begin(), nodes.end(), is_v6), nodes.end());
        std::shuffle(nodes.begin(), nodes.end(), std::minstd_rand(std::random_device()()));
        nodes.resize(std::min(nodes.size(), max_asked));
        lt::entry ping;
        ping["q"] = "ping";
        for (auto const& node : nodes)
            session->session->dht_direct_request(node, ping);
        return 0;
    });
}

} // extern "C"
