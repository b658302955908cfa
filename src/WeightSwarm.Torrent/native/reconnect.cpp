// Corrects when a torrent dials its peers, and when it abandons a dial. See docs/internals/libtorrent.md.
#include "internal.hpp"

#include <chrono>
#include <list>
#include <optional>
#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include <libtorrent/aux_/lsd.hpp>
#include <libtorrent/bdecode.hpp>
#include <libtorrent/extensions.hpp>
#include <libtorrent/peer_connection_handle.hpp>
#include <libtorrent/torrent.hpp>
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

// Two peers that want nothing close their connection in the handshake, and libtorrent dials again every 30 s, forever.
// It can only forget all peers of a torrent, so this waits until the others have had their turn and none is connected.
class redial_stopper final : public lt::torrent_plugin, public std::enable_shared_from_this<redial_stopper> {
public:
    redial_stopper(lt::session_handle session, lt::torrent_handle torrent)
        : session_(std::move(session)), torrent_(std::move(torrent))
    {
    }

    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        if (peer.type() != lt::connection_type::bittorrent)
            return nullptr;
        return std::make_shared<watched_peer>(peer, shared_from_this());
    }

    void on_state(lt::torrent_status::state_t state) override
    {
        first_close_.reset();
        if (state == lt::torrent_status::downloading && std::exchange(has_forgotten_, false))
            post(&redial_stopper::find_sources);
    }

private:
    static constexpr std::chrono::seconds min_wait{25};
    static constexpr std::size_t max_sources = 16;

    struct watched_peer final : lt::peer_plugin {
        watched_peer(lt::peer_connection_handle handle, std::shared_ptr<redial_stopper> owner)
            : peer(std::move(handle)), stopper(std::move(owner))
        {
        }

        void on_disconnect(lt::error_code const&) override { stopper->on_closed(peer); }

        lt::peer_connection_handle peer;
        std::shared_ptr<redial_stopper> stopper;
    };

    void on_closed(lt::peer_connection_handle const& peer)
    {
        if (!peer.native_handle())
            return;
        auto const now = std::chrono::steady_clock::now();
        if (peer.upload_only()) {
            first_close_ = first_close_.value_or(now);
            if (peer.is_outgoing() && sources_.size() < max_sources)
                sources_.insert(peer.remote());
        }
        // A caller is added to the list again. With another wait, two nodes would keep reminding each other.
        auto const has_returned = has_forgotten_ && peer.upload_only();
        if (has_returned || (first_close_ && now - *first_close_ >= min_wait))
            post(&redial_stopper::forget_peers);
    }

    void forget_peers()
    {
        auto const status = torrent_.status({});
        if (!first_close_ || !status.is_finished || status.num_connections > 0)
            return;
        torrent_.clear_peers();
        first_close_.reset();
        has_forgotten_ = true;
    }

    void find_sources()
    {
        for (auto const& source : std::exchange(sources_, {}))
            torrent_.connect_peer(source, {}, lt::pex_encryption);
        torrent_.force_dht_announce();
    }

    // Runs a step after libtorrent has finished the current one. By then, the torrent may have been removed.
    void post(void (redial_stopper::*step)())
    {
        if (!session_.is_valid())
            return;
        boost::asio::post(session_.get_context(), [self = shared_from_this(), step] {
            guarded(nullptr, [&] {
                ((*self).*step)();
                return 0;
            });
        });
    }

    lt::session_handle session_;
    lt::torrent_handle torrent_;
    std::set<lt::tcp::endpoint> sources_;
    std::optional<std::chrono::steady_clock::time_point> first_close_;
    bool has_forgotten_ = false;
};

// libtorrent keeps one connection to each address and port. It can prefer its own dial, which the peer's router may
// never answer, to the connection that the peer has just made. This ends such a dial before libtorrent compares them.
class pending_dials final : public lt::torrent_plugin, public std::enable_shared_from_this<pending_dials> {
public:
    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        if (peer.type() != lt::connection_type::bittorrent)
            return nullptr;
        if (peer.is_outgoing()) {
            dials_.remove_if([](auto const& dial) { return !is_pending(dial); });
            dials_.push_back(peer);
            return nullptr;
        }
        // With uTP, a peer calls from the port on which it listens.
        abandon(peer.remote());
        return std::make_shared<caller>(peer.remote().address(), shared_from_this());
    }

private:
    struct caller final : lt::peer_plugin {
        caller(lt::address from, std::shared_ptr<pending_dials> owner)
            : address(std::move(from)), dials(std::move(owner))
        {
        }

        bool on_extension_handshake(lt::bdecode_node const& handshake) override
        {
            dials->abandon({address, static_cast<std::uint16_t>(handshake.dict_find_int_value("p"))});
            return true;
        }

        lt::address address;
        std::shared_ptr<pending_dials> dials;
    };

    static bool is_pending(lt::peer_connection_handle const& dial)
    {
        return dial.native_handle() && dial.is_connecting() && !dial.is_disconnecting();
    }

    void abandon(lt::tcp::endpoint const& endpoint)
    {
        for (auto& dial : dials_)
            if (is_pending(dial) && dial.remote() == endpoint)
                return dial.disconnect(lt::errors::duplicate_peer_id, lt::operation_t::bittorrent);
    }

    std::list<lt::peer_connection_handle> dials_;
};

// libtorrent dials once a second, but at once if it has discovered the peer itself. The callback of local discovery is
// the only way into that code. Bans, connection limits and the wait before a second attempt still apply.
void hasten_dial(lt::session_handle session, lt::torrent_handle torrent, lt::tcp::endpoint peer)
{
    boost::asio::post(session.get_context(), [session, torrent, peer] {
        guarded(nullptr, [&] {
            auto const status = torrent.status({});
            if (status.state != lt::torrent_status::downloading || status.connect_candidates == 0)
                return 0;
            // Hole punching is timed for the regular rounds.
            if (session.get_settings().get_bool(lt::settings_pack::enable_outgoing_utp))
                return 0;
            auto const& hashes = status.info_hashes;
            if (auto* const discovery = dynamic_cast<lt::aux::lsd_callback*>(&torrent.native_handle()->session()))
                discovery->on_lsd_peer(peer, hashes.has_v1() ? hashes.v1 : hashes.get_best());
            return 0;
        });
    });
}

void add_reconnect_plugin(lt::session_handle session)
{
    session.add_extension([](lt::torrent_handle const&, lt::client_data_t) {
        return std::make_shared<pending_dials>();
    });
    session.add_extension([session](lt::torrent_handle const& torrent, lt::client_data_t) {
        return std::make_shared<reconnecting_torrent>(session, torrent);
    });
    session.add_extension([session](lt::torrent_handle const& torrent, lt::client_data_t) {
        return std::make_shared<redial_stopper>(session, torrent);
    });
}

} // namespace ws
