// Binds outgoing TCP connections to one network interface, except those to this machine.
//
// libtorrent's outgoing_interfaces setting cannot express this. With an interface name, connections to loopback (web
// seeds, other engines) fail. With an address, the kernel still sends the packets through any interface that has a
// route. So a plugin sets it for each connection, just before libtorrent opens the socket.
#include "internal.hpp"

#include <libtorrent/extensions.hpp>
#include <libtorrent/peer_connection_handle.hpp>
#include <libtorrent/torrent_status.hpp>

namespace ws {

class binding {
public:
    explicit binding(lt::session_handle session) : _session(std::move(session)) {}

    void set(std::string const& device, std::string const& loopback)
    {
        {
            std::lock_guard<std::mutex> lock(_mutex);
            // Without an interface every connection gets a loopback source, which the kernel never sends out.
            _remote = device.empty() ? loopback : make_list(device, loopback);
            _local = device.empty() ? loopback : make_list(loopback, device);
        }
        select(false);
    }

    // On libtorrent's network thread, the setting is in effect on return.
    void select(bool is_local)
    {
        lt::settings_pack settings;
        {
            std::lock_guard<std::mutex> lock(_mutex);
            settings.set_str(lt::settings_pack::outgoing_interfaces, is_local ? _local : _remote);
        }
        _session.apply_settings(std::move(settings));
    }

private:
    // libtorrent closes connections whose local address is not in the list, so the list must always contain both
    // entries. It uses the entries in turn with an 8-bit index, which never reaches the 257th. If a later version
    // does, that one connection fails; it does not leave through another interface.
    static std::string make_list(std::string const& used, std::string const& allowed)
    {
        std::string list;
        for (int i = 0; i < 256; ++i)
            list += used + ",";
        return list + allowed;
    }

    lt::session_handle _session;
    std::mutex _mutex;
    std::string _remote, _local;
};

class binding_plugin final : public lt::torrent_plugin {
public:
    explicit binding_plugin(std::shared_ptr<binding> state) : _binding(std::move(state)) {}

    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const& peer) override
    {
        if (peer.is_outgoing())
            _binding->select(peer.remote().address().is_loopback());
        return {};
    }

private:
    std::shared_ptr<binding> _binding;
};

// Connections over the previous interface are dead, and attempts that failed meanwhile would delay the next one by
// minutes. So the peers are forgotten; callers and announces supply them again.
static void restart_peers(ws_session& session)
{
    for (auto& torrent : session.session->get_torrents()) {
        try {
            torrent.clear_peers();
            if (torrent.status({}).is_finished)
                continue;
            torrent.force_reannounce(0, -1, lt::torrent_handle::ignore_min_interval);
            torrent.force_dht_announce();
        } catch (lt::system_error const&) {
            // The torrent has been removed since it was listed.
        }
    }
}

} // namespace ws

extern "C" int32_t ws_session_bind(ws_session* session, ws_span device, ws_span loopback, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        if (!session->binding) {
            session->binding = std::make_shared<ws::binding>(*session->session);
            session->session->add_extension([state = session->binding](lt::torrent_handle const&, lt::client_data_t) {
                return std::shared_ptr<lt::torrent_plugin>(std::make_shared<ws::binding_plugin>(state));
            });
        }
        session->binding->set(std::string(ws::text_of(device)), std::string(ws::text_of(loopback)));
        if (device.length > 0)
            ws::restart_peers(*session);
        return 0;
    });
}
