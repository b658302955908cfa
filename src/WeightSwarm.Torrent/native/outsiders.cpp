// Separates members from outsiders by address, so that outsiders' uploads can be counted, limited and refused. See
// docs/internals/traffic.md. Peers on loopback are also counted apart, because their data crosses no network.
#include "internal.hpp"

#include <atomic>
#include <sstream>

#include <libtorrent/extensions.hpp>
#include <libtorrent/ip_filter.hpp>
#include <libtorrent/peer_class.hpp>
#include <libtorrent/peer_connection_handle.hpp>

namespace ws {

class peer_classes {
public:
    peer_classes(lt::session& session, ws_session& owner)
        : owner_(owner), members_(session.create_peer_class("members")),
          outsiders_(session.create_peer_class("outsiders"))
    {
        // Under a rate limit, libtorrent divides the bandwidth by priority. Outsiders have the lowest, 1.
        auto members = session.get_peer_class(members_);
        members.upload_priority = 255;
        session.set_peer_class(members_, members);
        // Outsiders are turned away once three quarters of the connections are in use.
        auto outsiders = session.get_peer_class(outsiders_);
        outsiders.connection_limit_factor = 133;
        session.set_peer_class(outsiders_, outsiders);
        set_filter(session, create_filter(members_));
    }

    void set_members(lt::session& session, std::string_view ranges)
    {
        auto filter = create_filter(outsiders_);
        std::istringstream words{std::string(ranges)};
        for (std::string first, last; words >> first >> last;)
            filter.add_rule(lt::make_address(first), lt::make_address(last), to_mask(members_));
        set_filter(session, std::move(filter));
    }

    void set_outsider_rate(lt::session& session, int rate)
    {
        auto outsiders = session.get_peer_class(outsiders_);
        outsiders.upload_limit = std::max(rate, 0);
        session.set_peer_class(outsiders_, outsiders);
        outsider_rate = rate;
    }

    bool is_outsider(lt::address const& address) const
    {
        std::lock_guard<std::mutex> lock(mutex_);
        return filter_.access(address) == to_mask(outsiders_);
    }

    // Only for the network thread.
    void report_upload()
    {
        auto const now = std::chrono::steady_clock::now();
        if (now < next_report_)
            return;
        next_report_ = now + std::chrono::seconds(5);
        owner_.has_uploaded = true;
        ws_wake(&owner_, nullptr);
    }

    // 0 is unlimited, and a negative value refuses outsiders.
    std::atomic<int> outsider_rate{0};
    std::atomic<std::int64_t> member_bytes{0}, outsider_bytes{0};

private:
    // By default, libtorrent leaves local peers out of the global class. The owner's limits apply to all peers.
    static std::uint32_t to_mask(lt::peer_class_t own)
    {
        return 1u << static_cast<std::uint32_t>(lt::session::global_peer_class_id)
            | 1u << static_cast<std::uint32_t>(own);
    }

    static lt::ip_filter create_filter(lt::peer_class_t everyone)
    {
        lt::ip_filter filter;
        filter.add_rule(lt::make_address("0.0.0.0"), lt::make_address("255.255.255.255"), to_mask(everyone));
        filter.add_rule(
            lt::make_address("::"), lt::make_address("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff"), to_mask(everyone));
        return filter;
    }

    void set_filter(lt::session& session, lt::ip_filter filter)
    {
        session.set_peer_class_filter(filter);
        std::lock_guard<std::mutex> lock(mutex_);
        filter_ = std::move(filter);
    }

    ws_session& owner_;
    std::chrono::steady_clock::time_point next_report_;
    lt::peer_class_t const members_, outsiders_;
    mutable std::mutex mutex_;
    lt::ip_filter filter_;
};

class classified_peer final : public lt::peer_plugin {
public:
    classified_peer(lt::peer_connection_handle peer, std::shared_ptr<peer_classes> classes)
        : peer_(std::move(peer)), classes_(std::move(classes)),
          has_outsider_class_(classes_->is_outsider(peer_.remote().address())), is_outsider_(has_outsider_class_)
    {
    }

    void sent_payload(int bytes) override
    {
        (is_outsider_ ? classes_->outsider_bytes : classes_->member_bytes) += bytes;
        classes_->report_upload();
    }

    // Returns true to drop the request.
    bool on_request(lt::peer_request const&) override
    {
        if (!is_refused())
            return false;
        close_unless_source();
        return true;
    }

    void tick() override
    {
        is_outsider_ = is_outsider_ && classes_->is_outsider(peer_.remote().address());
        if (is_refused())
            close_unless_source();
        // A connection keeps its class, so a member that was recognised late must connect again to escape the limit.
        else if (has_outsider_class_ && !is_outsider_ && classes_->outsider_rate > 0)
            close_unless_source();
    }

private:
    bool is_refused() const { return is_outsider_ && classes_->outsider_rate < 0; }

    // An outsider may have pieces that no member has.
    void close_unless_source()
    {
        if (!peer_.is_interesting())
            peer_.disconnect(lt::errors::too_many_connections, lt::operation_t::bittorrent);
    }

    lt::peer_connection_handle peer_;
    std::shared_ptr<peer_classes> classes_;
    bool const has_outsider_class_;
    bool is_outsider_;
};

class loopback_peer final : public lt::peer_plugin {
public:
    explicit loopback_peer(ws_session& owner) : owner_(owner) {}

    void sent_payload(int bytes) override { owner_.loopback_sent += bytes; }

    bool on_piece(lt::peer_request const& block, lt::span<char const>) override
    {
        owner_.loopback_received += block.length;
        return false;
    }

private:
    ws_session& owner_;
};

static bool is_public(lt::address const& address)
{
    if (address.is_v6())
        return (address.to_v6().to_bytes()[0] & 0xe0) == 0x20;
    auto const b = address.to_v4().to_bytes();
    return !(b[0] == 10 || b[0] == 127 || (b[0] == 100 && (b[1] & 0xc0) == 64) || (b[0] == 169 && b[1] == 254)
        || (b[0] == 172 && (b[1] & 0xf0) == 16) || (b[0] == 192 && b[1] == 168));
}

// Counts a peer when it asks for data. A router can loop the node's own connection back, but that never asks.
class public_caller final : public lt::peer_plugin {
public:
    explicit public_caller(ws_session& owner) : owner_(owner) {}

    bool on_request(lt::peer_request const&) override
    {
        if (!is_counted_)
            ++owner_.public_callers;
        is_counted_ = true;
        return false;
    }

private:
    ws_session& owner_;
    bool is_counted_ = false;
};

class counting_torrent final : public lt::torrent_plugin {
public:
    explicit counting_torrent(ws_session& owner) : owner_(owner) {}

    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        if (!peer.is_outgoing() && is_public(peer.remote().address()))
            return std::make_shared<public_caller>(owner_);
        return peer.remote().address().is_loopback() ? std::make_shared<loopback_peer>(owner_) : nullptr;
    }

private:
    ws_session& owner_;
};

class classifying_torrent final : public lt::torrent_plugin {
public:
    explicit classifying_torrent(std::shared_ptr<peer_classes> classes) : classes_(std::move(classes)) {}

    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        if (peer.type() != lt::connection_type::bittorrent)
            return nullptr;
        return std::make_shared<classified_peer>(peer, classes_);
    }

private:
    std::shared_ptr<peer_classes> classes_;
};

std::shared_ptr<peer_classes> add_peer_classes(ws_session& owner)
{
    auto& session = *owner.session;
    session.add_extension([&owner](lt::torrent_handle const&, lt::client_data_t) {
        return std::make_shared<counting_torrent>(owner);
    });
    auto classes = std::make_shared<peer_classes>(session, owner);
    session.add_extension([classes](lt::torrent_handle const&, lt::client_data_t) {
        return std::make_shared<classifying_torrent>(classes);
    });
    return classes;
}

} // namespace ws

extern "C" {

int32_t ws_session_set_members(ws_session* session, ws_span ranges, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->classes->set_members(*session->session, ws::text_of(ranges));
        return 0;
    });
}

int32_t ws_session_block(ws_session* session, ws_span ranges, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        lt::ip_filter filter;
        std::istringstream words{std::string(ws::text_of(ranges))};
        for (std::string first, last; words >> first >> last;)
            filter.add_rule(lt::make_address(first), lt::make_address(last), lt::ip_filter::blocked);
        session->session->set_ip_filter(std::move(filter));
        return 0;
    });
}

int32_t ws_session_limit_outsiders(ws_session* session, int32_t rate, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        session->classes->set_outsider_rate(*session->session, rate);
        return 0;
    });
}

int32_t ws_session_uploaded(ws_session* session, int64_t* members, int64_t* outsiders, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        *members = session->classes->member_bytes;
        *outsiders = session->classes->outsider_bytes;
        return 0;
    });
}

} // extern "C"
