# Included in the build of the bundled libtorrent. Nearly all of its files parse these headers.
cmake_language(DEFER CALL target_precompile_headers torrent-rasterbar PRIVATE
  <libtorrent/config.hpp> <libtorrent/socket.hpp> <libtorrent/io_context.hpp> <libtorrent/deadline_timer.hpp>
  <libtorrent/ssl.hpp> <map> <random> <set> <unordered_map>)
