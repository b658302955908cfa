// Makes a torrent dial its sources again when it wants more pieces. See docs/internals/libtorrent.md.
#include "internal.hpp"

#include <boost/asio/post.hpp>
#include <libtorrent/extensions.hpp>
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

class reconnecting_torrent final : public lt::torrent_plugin {
public:
    reconnecting_torrent(lt::session_handle session, lt::torrent_handle torrent)
        : session_(std::move(session)), torrent_(std::move(torrent))
    {
    }

    void on_state(lt::torrent_status::state_t state) override
    {
        if (state != lt::torrent_status::downloading || !session_.is_valid())
            return;
        // libtorrent has not finished the change of state yet. By then, the torrent may have been removed.
        boost::asio::post(session_.get_context(), [session = session_, torrent = torrent_] {
            guarded(nullptr, [&] {
                recount_dialable_peers(session, torrent);
                return 0;
            });
        });
    }

private:
    lt::session_handle session_;
    lt::torrent_handle torrent_;
};

void add_reconnect_plugin(lt::session_handle session)
{
    session.add_extension([session](lt::torrent_handle const& torrent, lt::client_data_t) {
        return std::make_shared<reconnecting_torrent>(session, torrent);
    });
}

} // namespace ws
