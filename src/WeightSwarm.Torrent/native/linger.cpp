#include "linger.hpp"

#include <string_view>
#include <utility>

#include <libtorrent/error_code.hpp>
#include <libtorrent/peer_connection_handle.hpp>
#include <libtorrent/torrent_status.hpp>

namespace ws {

// Longer than the planning interval, which is the longest wait for the next pieces.
constexpr int linger_seconds = 90;

class lingering_peer final : public lt::peer_plugin {
public:
    lingering_peer(lt::peer_connection_handle peer, std::shared_ptr<bool const> is_seeding)
        : peer_(std::move(peer)), is_seeding_(std::move(is_seeding))
    {
    }

    bool on_request(lt::peer_request const&) override { return on_payload(); }
    bool on_piece(lt::peer_request const&, lt::span<char const>) override { return on_payload(); }

    // The peer is downloading too. Even if it fetches other pieces now, each side may soon want the other's.
    bool on_have(lt::piece_index_t) override { return on_payload(); }

    // Transmission 3 reads the messages that arrived with our handshake only when more data follows. Without this
    // keep-alive, it would wait a minute for libtorrent's first one.
    bool on_extension_handshake(lt::bdecode_node const&) override
    {
        if (!std::exchange(has_handshake_, true) && std::string_view(peer_.pid().data(), 3) == "-TR")
            peer_.send_buffer("\0\0\0\0", 4);
        return true;
    }

    bool can_disconnect(lt::error_code const& reason) override
    {
        auto const is_redundant = reason == lt::errors::torrent_finished
            || reason == lt::errors::upload_upload_connection || reason == lt::errors::uninteresting_upload_peer;
        if (!is_redundant || !should_linger())
            return true;
        was_kept_ = true;
        return false;
    }

    // Called once a second. libtorrent does not ask again by itself.
    void tick() override
    {
        if (seconds_left_ > 0)
            --seconds_left_;
        if (!was_kept_ || should_linger())
            return;
        was_kept_ = false;
        if (peer_.upload_only() && !peer_.is_interesting())
            peer_.disconnect(lt::errors::uninteresting_upload_peer, lt::operation_t::bittorrent);
    }

private:
    // Between two complete copies no piece can ever be wanted.
    bool should_linger() const { return seconds_left_ > 0 && !(*is_seeding_ && peer_.is_seed()); }

    // Returns false, so that libtorrent handles the message.
    bool on_payload()
    {
        seconds_left_ = linger_seconds;
        return false;
    }

    lt::peer_connection_handle peer_;
    std::shared_ptr<bool const> is_seeding_;
    int seconds_left_ = 0;
    bool was_kept_ = false;
    bool has_handshake_ = false;
};

class lingering_torrent final : public lt::torrent_plugin {
public:
    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        if (peer.type() != lt::connection_type::bittorrent)
            return nullptr;
        return std::make_shared<lingering_peer>(peer, is_seeding_);
    }

    void on_state(lt::torrent_status::state_t state) override { *is_seeding_ = state == lt::torrent_status::seeding; }

private:
    std::shared_ptr<bool> is_seeding_ = std::make_shared<bool>(false);
};

std::shared_ptr<lt::torrent_plugin> create_linger_plugin(lt::torrent_handle const& torrent, lt::client_data_t)
{
    auto plugin = std::make_shared<lingering_torrent>();
    // A torrent that is loaded without a check has reached its state before it gets its plugins.
    plugin->on_state(torrent.status({}).state);
    return plugin;
}

} // namespace ws
