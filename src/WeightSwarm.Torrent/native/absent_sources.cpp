// Keeps dialling a download's sources while they are away. See docs/internals/libtorrent.md.
#include "internal.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>

#include <libtorrent/extensions.hpp>
#include <libtorrent/peer_connection_handle.hpp>
#include <libtorrent/peer_info.hpp>
#include <libtorrent/torrent_status.hpp>

namespace ws {

// The peers from which a torrent hopes to download. Used only on the network thread.
class source_list final : public lt::torrent_plugin, public std::enable_shared_from_this<source_list> {
public:
    source_list(lt::session_handle session, lt::torrent_handle torrent)
        : session_(std::move(session)), torrent_(std::move(torrent))
    {
    }

    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override;

    void on_state(lt::torrent_status::state_t state) override
    {
        is_finished_ = state == lt::torrent_status::finished || state == lt::torrent_status::seeding;
        if (is_finished_)
            sources_.clear();
    }

    void on_add_peer(lt::tcp::endpoint const& peer, lt::peer_source_flags_t from, lt::add_peer_flags_t flags) override
    {
        if (is_updating_ || (flags & filtered))
            return;
        bool const is_named = !from, was_known = !(flags & first_time);
        if (!is_finished_)
            remember(peer, was_known).is_named |= is_named;
        // A holder behind NAT is asked to call back, however often that has failed before.
        else if (is_named && was_known)
            post_step(session_, [self = shared_from_this(), peer] { self->forgive(peer); });
    }

    std::int64_t count_answers() const { return answers_; }

    void on_answered(lt::tcp::endpoint const& peer)
    {
        ++answers_;
        if (auto const found = sources_.find(peer); found != sources_.end())
            found->second.is_absent = false;
    }

    void on_closed(lt::tcp::endpoint const& peer, bool has_sent)
    {
        // A loopback address is usually a tunnel, which never reopens.
        if (has_sent && !is_finished_ && !peer.address().is_loopback())
            remember(peer, true).has_sent = true;
        if (auto const found = sources_.find(peer); found != sources_.end())
            found->second.is_absent = true;
    }

    // libtorrent gives up uTP for a peer after one failure, although it may be the only way through the peer's router.
    void on_tcp_failed(lt::tcp::endpoint const& peer)
    {
        post_step(session_, [self = shared_from_this(), peer] {
            if (self->sources_.count(peer) > 0 && !self->is_paused())
                self->update(peer, {}, lt::pex_utp);
        });
    }

    // Allows one more dial of each absent source.
    void forgive_absent()
    {
        if (sources_.empty() || is_paused())
            return;
        auto const now = std::chrono::steady_clock::now();
        for (auto it = sources_.begin(); it != sources_.end();) {
            auto const& [peer, known] = *it;
            if (known.is_absent)
                forgive(peer);
            bool const has_expired = !known.has_sent && now - known.reported > lifetime;
            it = has_expired ? sources_.erase(it) : std::next(it);
        }
    }

private:
    // Strangers can report any number of addresses.
    static constexpr std::size_t max_sources = 64;
    static constexpr std::chrono::minutes lifetime{10};

    struct source {
        bool is_absent = false, is_named = false, has_sent = false;
        std::chrono::steady_clock::time_point reported{};

        auto rank() const { return std::tie(is_named, has_sent, reported); }
    };

    source& remember(lt::tcp::endpoint const& peer, bool may_be_absent)
    {
        if (sources_.size() >= max_sources && sources_.count(peer) == 0)
            sources_.erase(std::min_element(sources_.begin(), sources_.end(), [](auto const& a, auto const& b) {
                return a.second.rank() < b.second.rank();
            }));
        auto& known = sources_.try_emplace(peer, source{may_be_absent}).first->second;
        known.reported = std::chrono::steady_clock::now();
        return known;
    }

    bool is_paused() const { return session_.is_paused() || (torrent_.flags() & lt::torrent_flags::paused); }

    // libtorrent takes one failure off a peer's count whenever a tracker reports it. A ban stays.
    void forgive(lt::tcp::endpoint const& peer) { update(peer, lt::peer_info::tracker, {}); }

    // On the network thread, connect_peer calls on_add_peer before it returns.
    void update(lt::tcp::endpoint const& peer, lt::peer_source_flags_t from, lt::pex_flags_t flags)
    {
        is_updating_ = true;
        torrent_.connect_peer(peer, from, lt::pex_encryption | flags);
        is_updating_ = false;
    }

    lt::session_handle session_;
    lt::torrent_handle torrent_;
    std::map<lt::tcp::endpoint, source> sources_;
    std::int64_t answers_ = 0;
    bool is_finished_ = false, is_updating_ = false;
};

// Reports the outcome of a dial, and probes a connection that has gone silent.
class source_connection final : public lt::peer_plugin {
public:
    source_connection(lt::peer_connection_handle peer, std::shared_ptr<source_list> sources)
        : peer_(std::move(peer)), sources_(std::move(sources)), remote_(peer_.remote())
    {
        lt::peer_info info;
        peer_.get_peer_info(info);
        is_dialling_tcp_ = !(info.flags & lt::peer_info::utp_socket);
    }

    void on_connected() override { is_dialling_tcp_ = false; }

    bool on_handshake(lt::span<char const>) override
    {
        sources_->on_answered(remote_);
        return true;
    }

    bool on_piece(lt::peer_request const&, lt::span<char const>) override
    {
        has_sent_ = true;
        silent_seconds_ = 0;
        return false;
    }

    void on_disconnect(lt::error_code const&) override
    {
        sources_->on_closed(remote_, has_sent_);
        if (is_dialling_tcp_)
            sources_->on_tcp_failed(remote_);
    }

    // A machine that has lost power resets the old connection only when something is sent on it.
    void tick() override
    {
        bool const expects_data = !peer_.in_handshake() && peer_.is_interesting();
        if (!expects_data || remote_.address().is_loopback() || ++silent_seconds_ < probe_seconds)
            return;
        silent_seconds_ = 0;
        if (is_superseded())
            return peer_.disconnect(lt::errors::timed_out_inactivity, lt::operation_t::bittorrent);
        char const keep_alive[4] = {};
        peer_.send_buffer(keep_alive, sizeof keep_alive);
    }

private:
    static constexpr int probe_seconds = 10, max_unanswered_probes = 2;

    // Whether requests get no byte in reply, while another dial was answered. That may be the same seeder at a new
    // address, which should get these requests.
    bool is_superseded()
    {
        lt::peer_info info;
        peer_.get_peer_info(info);
        bool const is_waiting = info.download_queue_length > 0 && (info.read_state & lt::peer_info::bw_network);
        if (is_waiting && info.total_download == probed_bytes_)
            return ++unanswered_probes_ >= max_unanswered_probes && sources_->count_answers() > probed_answers_;
        probed_bytes_ = info.total_download;
        probed_answers_ = sources_->count_answers();
        unanswered_probes_ = 0;
        return false;
    }

    lt::peer_connection_handle peer_;
    std::shared_ptr<source_list> sources_;
    lt::tcp::endpoint remote_;
    std::int64_t probed_bytes_ = -1, probed_answers_ = 0;
    int silent_seconds_ = 0, unanswered_probes_ = 0;
    bool is_dialling_tcp_ = false, has_sent_ = false;
};

std::shared_ptr<lt::peer_plugin> source_list::new_connection(lt::peer_connection_handle const& peer)
{
    if (peer.type() != lt::connection_type::bittorrent || !peer.is_outgoing())
        return nullptr;
    return std::make_shared<source_connection>(peer, shared_from_this());
}

// Times the rounds for all torrents, because libtorrent may stop the ticks of a torrent without connections.
class absent_source_plugin final : public lt::plugin {
public:
    explicit absent_source_plugin(lt::session_handle session) : session_(std::move(session)) {}

    lt::feature_flags_t implemented_features() override { return tick_feature; }

    std::shared_ptr<lt::torrent_plugin> new_torrent(lt::torrent_handle const& torrent, lt::client_data_t) override
    {
        auto list = std::make_shared<source_list>(session_, torrent);
        // A torrent that is loaded without a check has reached its state before it gets its plugins.
        list->on_state(torrent.status({}).state);
        lists_.push_back(list);
        return list;
    }

    void on_tick() override
    {
        auto const now = std::chrono::steady_clock::now();
        if (now - last_round_ < interval)
            return;
        last_round_ = now;
        auto const is_removed = [](auto const& list) { return list.expired(); };
        lists_.erase(std::remove_if(lists_.begin(), lists_.end(), is_removed), lists_.end());
        for (auto const& list : lists_)
            post_step(session_, [list] {
                if (auto const sources = list.lock())
                    sources->forgive_absent();
            });
    }

private:
    static constexpr std::chrono::seconds interval{10};

    lt::session_handle session_;
    std::vector<std::weak_ptr<source_list>> lists_;
    std::chrono::steady_clock::time_point last_round_ = std::chrono::steady_clock::now();
};

void add_absent_source_plugin(lt::session_handle session)
{
    session.add_extension(std::make_shared<absent_source_plugin>(session));
}

} // namespace ws
