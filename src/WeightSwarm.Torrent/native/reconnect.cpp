// Corrects when a torrent dials its peers, and when it abandons a dial. See docs/internals/libtorrent.md.
#include "internal.hpp"

#include <chrono>
#include <list>
#include <optional>
#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include <libtorrent/bdecode.hpp>
#include <libtorrent/extensions.hpp>
#include <libtorrent/peer_connection_handle.hpp>
#include <libtorrent/peer_info.hpp>
#include <libtorrent/torrent_status.hpp>
#include <libtorrent/version.hpp>

namespace ws {

void post_step(lt::session_handle session, std::function<void()> step)
{
    if (!session.is_valid())
        return;
    boost::asio::post(session.get_context(), [step = std::move(step)] {
        guarded(nullptr, [&] {
            step();
            return 0;
        });
    });
}

// Replaces a torrent's list of peers. That closes its connections and lifts its bans.
static void replace_peers(lt::torrent_handle torrent, std::set<lt::tcp::endpoint> const& peers)
{
    torrent.clear_peers();
    for (auto const& peer : peers)
        torrent.connect_peer(peer, {}, lt::pex_encryption);
    torrent.force_dht_announce();
}

// libtorrent waits half a minute before it dials a peer again, and forgets that only with the whole list of peers. The
// list is worth nothing yet if there is no connection, and no data has arrived for which a peer could be banned.
static void dial_at_once(lt::torrent_handle torrent, std::set<lt::tcp::endpoint> const& peers)
{
    auto const status = torrent.status({});
    if (peers.empty() || status.num_connections > 0 || status.total_payload_download > 0)
        return;
    replace_peers(torrent, peers);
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
        if (state != lt::torrent_status::downloading)
            return;
        auto const peers = std::exchange(unneeded_->endpoints, {});
        post_step(session_, [torrent = torrent_, peers] { dial_at_once(torrent, peers); });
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

    void post(void (redial_stopper::*step)())
    {
        post_step(session_, [self = shared_from_this(), step] { ((*self).*step)(); });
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

// After this node's address has changed, libtorrent rejects a downloader's new connection as a duplicate of the dead
// one for two minutes. This ends a silent upload when its address calls again.
class silent_uploads final : public lt::torrent_plugin {
public:
    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        auto const address = peer.remote().address();
        if (peer.type() != lt::connection_type::bittorrent || address.is_loopback())
            return nullptr;
        peers_.remove_if([](auto const& other) { return !other.native_handle() || other.is_disconnecting(); });
        for (auto& other : peers_)
            if (!peer.is_outgoing() && other.remote().address() == address && is_silent(other))
                other.disconnect(lt::errors::timed_out_inactivity, lt::operation_t::bittorrent);
        peers_.push_back(peer);
        return nullptr;
    }

private:
    // Longer than the gap between the keep-alives of a waiting download.
    static constexpr std::chrono::seconds min_silence{15};

    static bool is_silent(lt::peer_connection_handle const& peer)
    {
        if (!peer.is_peer_interested() || peer.is_choked())
            return false;
        lt::peer_info info;
        peer.get_peer_info(info);
        bool const is_throttled = bool((info.read_state | info.write_state) & lt::peer_info::bw_limit);
        return info.last_active >= min_silence && !is_throttled;
    }

    std::list<lt::peer_connection_handle> peers_;
};

#ifdef LIBTORRENT_WEIGHTSWARM_PATCH

void hasten_dial(lt::session_handle session, lt::torrent_handle torrent)
{
    post_step(session, [session, torrent] {
        auto const status = torrent.status({});
        if (status.state != lt::torrent_status::downloading || status.connect_candidates == 0)
            return;
        // Hole punching is timed for the regular rounds.
        if (!session.get_settings().get_bool(lt::settings_pack::enable_outgoing_utp))
            torrent.dial_now();
    });
}

#else

void hasten_dial(lt::session_handle, lt::torrent_handle) {}

// Without recount-peers.patch, a torrent that was finished ignores known seeds until it dials some other peer. If it
// has no other, this adds its peers again, so that they are no longer known as seeds.
class seed_redialler final : public lt::torrent_plugin, public std::enable_shared_from_this<seed_redialler> {
public:
    seed_redialler(lt::session_handle session, lt::torrent_handle torrent)
        : session_(std::move(session)), torrent_(std::move(torrent))
    {
    }

    void on_add_peer(lt::tcp::endpoint const& peer, lt::peer_source_flags_t, lt::add_peer_flags_t) override
    {
        if (peers_.size() < max_peers)
            peers_.insert(peer);
    }

    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        if (peer.type() != lt::connection_type::bittorrent)
            return nullptr;
        if (peer.is_outgoing() && is_downloading_)
            may_ignore_seeds_ = false;
        return std::make_shared<watched_peer>(shared_from_this());
    }

    void on_state(lt::torrent_status::state_t state) override
    {
        is_downloading_ = state == lt::torrent_status::downloading;
        if (state == lt::torrent_status::finished || state == lt::torrent_status::seeding)
            may_ignore_seeds_ = true;
        schedule_check();
    }

private:
    static constexpr std::size_t max_peers = 64;

    struct watched_peer final : lt::peer_plugin {
        explicit watched_peer(std::shared_ptr<seed_redialler> owner) : redialler(std::move(owner)) {}

        void on_disconnect(lt::error_code const&) override { redialler->schedule_check(); }

        std::shared_ptr<seed_redialler> redialler;
    };

    void schedule_check()
    {
        post_step(session_, [self = shared_from_this()] { self->redial_ignored_seeds(); });
    }

    void redial_ignored_seeds()
    {
        if (!is_downloading_ || !may_ignore_seeds_)
            return;
        auto const status = torrent_.status({});
        bool const lacks_its_seeds = status.list_seeds > 0 && status.num_seeds == 0;
        if (!lacks_its_seeds || status.connect_candidates > 0)
            return;
        may_ignore_seeds_ = false;
        replace_peers(torrent_, std::exchange(peers_, {}));
    }

    lt::session_handle session_;
    lt::torrent_handle torrent_;
    std::set<lt::tcp::endpoint> peers_;
    bool is_downloading_ = false, may_ignore_seeds_ = false;
};

#endif

void add_reconnect_plugin(lt::session_handle session)
{
    session.add_extension([](lt::torrent_handle const&, lt::client_data_t) {
        return std::make_shared<pending_dials>();
    });
    session.add_extension([](lt::torrent_handle const&, lt::client_data_t) {
        return std::make_shared<silent_uploads>();
    });
    session.add_extension([session](lt::torrent_handle const& torrent, lt::client_data_t) {
        return std::make_shared<reconnecting_torrent>(session, torrent);
    });
    session.add_extension([session](lt::torrent_handle const& torrent, lt::client_data_t) {
        return std::make_shared<redial_stopper>(session, torrent);
    });
#ifndef LIBTORRENT_WEIGHTSWARM_PATCH
    session.add_extension([session](lt::torrent_handle const& torrent, lt::client_data_t) {
        return std::make_shared<seed_redialler>(session, torrent);
    });
#endif
}

} // namespace ws
