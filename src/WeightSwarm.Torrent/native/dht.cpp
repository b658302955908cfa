// The mainline DHT (BEP 5): nodes, announces and look-ups.
#include "internal.hpp"

#include <algorithm>
#include <random>

#include <libtorrent/bdecode.hpp>
#include <libtorrent/entry.hpp>
#include <libtorrent/kademlia/announce_flags.hpp>
#include <libtorrent/session_params.hpp>
#include <libtorrent/sha1_hash.hpp>
#include <libtorrent/version.hpp>

namespace {

lt::sha1_hash key_of(uint8_t const* key)
{
    return lt::sha1_hash(reinterpret_cast<char const*>(key));
}

// libtorrent lists the nodes of both IP versions here.
std::vector<lt::udp::endpoint> list_dht_nodes(ws_session& session)
{
    return session.session->session_state(lt::session_handle::save_dht_state).dht_state.nodes;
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

int32_t ws_dht_announce(ws_session* session, uint8_t const* key, int32_t port, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const flags = port == 0 ? lt::dht::announce::implied_port : lt::dht::announce_flags_t{};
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

int32_t ws_dht_nodes(ws_session* session, ws_buffer* out, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        std::vector<ws_endpoint> nodes;
        for (auto const& node : list_dht_nodes(*session))
            nodes.push_back(ws::to_endpoint({node.address(), node.port()}));
        *out = ws::to_buffer(nodes.data(), nodes.size() * sizeof(ws_endpoint));
        return 0;
    });
}

int32_t ws_dht_query(ws_session* session, int64_t id, ws_endpoint const* node, ws_span query,
    [[maybe_unused]] ws_span from, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const to = ws::from_endpoint(*node);
        lt::entry message(lt::bdecode(ws::chars_of(query)));
#ifdef LIBTORRENT_WEIGHTSWARM_PATCH
        message["from"] = std::string(ws::text_of(from));
#endif
        session->session->dht_direct_request(
            {to.address(), to.port()}, message, lt::client_data_t(reinterpret_cast<ws_query_id*>(id)));
        return 0;
    });
}

int32_t ws_dht_probe_address(ws_session* session, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        constexpr std::size_t max_asked = 3;
        auto nodes = list_dht_nodes(*session);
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
