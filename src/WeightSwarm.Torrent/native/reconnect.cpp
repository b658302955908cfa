// Makes a torrent dial its sources again when it wants more pieces. See docs/internals/libtorrent.md.
#include "internal.hpp"

#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include <libtorrent/extensions.hpp>
#include <libtorrent/peer_connection_handle.hpp>
#include <libtorrent/torrent_status.hpp>

namespace ws {

// A finished torrent does not count peers that only upload among those it could dial. It recounts when it dials, which
// it never does while the count is zero. Runs on the network thread, so nothing else sees the temporary values.
static void recount_dialable_peers(lt::session_handle session, lt::torrent_handle const& torrent)
{
    auto const status = torrent.status({});
    if (status.connect_candidates > 0 || status.list_peers == 0)
        return;
    // A change of this setting forces a recount. Unlike clear_peers, it keeps bans and connections.
    int const failures = session.get_settings().get_int(lt::settings_pack::max_failcount);
    for (int const value : {failures - 1, failures}) {
        lt::settings_pack settings;
        settings.set_int(lt::settings_pack::max_failcount, value);
        session.apply_settings(std::move(settings));
    }
    // A change of this limit makes the torrent act on the new count. "No limit" is the highest value.
    int const connections = torrent.max_connections();
    torrent.set_max_connections(connections < 0xffff ? connections + 1 : connections - 1);
    torrent.set_max_connections(connections);
}

// libtorrent waits half a minute before it dials a peer again, and forgets that only with the whole list of peers. The
// list is worth nothing yet if there is no connection, and no data has arrived for which a peer could be banned.
static void dial_at_once(lt::torrent_handle torrent, std::set<lt::tcp::endpoint> const& peers)
{
    auto const status = torrent.status({});
    if (peers.empty() || status.num_connections > 0 || status.total_payload_download > 0)
        return;
    torrent.clear_peers();
    for (auto const& peer : peers)
        torrent.connect_peer(peer, {}, lt::pex_encryption);
    torrent.force_dht_announce();
}

// The peers that a torrent has dialled and lost while it wanted no piece.
struct unneeded_peers {
    static constexpr std::size_t max_count = 16;

    bool is_finished = false;
    std::set<lt::tcp::endpoint> endpoints;
};

class dialled_peer final : public lt::peer_plugin {
public:
    dialled_peer(lt::tcp::endpoint endpoint, std::shared_ptr<unneeded_peers> unneeded)
        : endpoint_(std::move(endpoint)), unneeded_(std::move(unneeded))
    {
    }

    void on_disconnect(lt::error_code const&) override
    {
        if (unneeded_->is_finished && unneeded_->endpoints.size() < unneeded_peers::max_count)
            unneeded_->endpoints.insert(endpoint_);
    }

private:
    lt::tcp::endpoint endpoint_;
    std::shared_ptr<unneeded_peers> unneeded_;
};

class reconnecting_torrent final : public lt::torrent_plugin {
public:
    reconnecting_torrent(lt::session_handle session, lt::torrent_handle torrent)
        : session_(std::move(session)), torrent_(std::move(torrent))
    {
    }

    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        if (peer.type() != lt::connection_type::bittorrent || !peer.is_outgoing())
            return nullptr;
        return std::make_shared<dialled_peer>(peer.remote(), unneeded_);
    }

    void on_state(lt::torrent_status::state_t state) override
    {
        unneeded_->is_finished = state == lt::torrent_status::finished;
        if (state != lt::torrent_status::downloading || !session_.is_valid())
            return;
        // libtorrent has not finished the change of state yet. By then, the torrent may have been removed.
        auto const peers = std::exchange(unneeded_->endpoints, {});
        boost::asio::post(session_.get_context(), [session = session_, torrent = torrent_, peers] {
            guarded(nullptr, [&] {
                dial_at_once(torrent, peers);
                recount_dialable_peers(session, torrent);
                return 0;
            });
        });
    }

private:
    lt::session_handle session_;
    lt::torrent_handle torrent_;
    std::shared_ptr<unneeded_peers> unneeded_ = std::make_shared<unneeded_peers>();
};

void add_reconnect_plugin(lt::session_handle session)
{
    session.add_extension([session](lt::torrent_handle const& torrent, lt::client_data_t) {
        return std::make_shared<reconnecting_torrent>(session, torrent);
    });
}

} // namespace ws
