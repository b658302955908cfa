// A torrent that has all its wanted pieces closes its connections to seeds, and libtorrent then does not dial them for
// min_reconnect_time. The planner usually wants more pieces a second later, so such connections are kept for a while.
#pragma once

#include <memory>

#include <libtorrent/client_data.hpp>
#include <libtorrent/extensions.hpp>
#include <libtorrent/torrent_handle.hpp>

namespace ws {

// Both ends must have the plugin, since either would close the connection.
std::shared_ptr<lt::torrent_plugin> create_linger_plugin(lt::torrent_handle const&, lt::client_data_t);

} // namespace ws
