// libtorrent reads 16 KiB at a time and disables the kernel's read-ahead, so a hard disk that serves several peers
// would seek for every block. A request for the start of a piece therefore prefetches the piece.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>

#include <libtorrent/file_storage.hpp>
#include <libtorrent/peer_request.hpp>
#include <libtorrent/storage_defs.hpp>

namespace ws {

// Prefetches data into the page cache on a separate thread, because a disk may hang. All calls come from libtorrent's
// network thread and return immediately.
class read_ahead {
public:
    read_ahead();
    ~read_ahead();
    read_ahead(read_ahead const&) = delete;
    read_ahead& operator=(read_ahead const&) = delete;

    // The file list must stay valid until the storage is removed.
    void add(lt::storage_index_t storage, lt::file_storage const& files, std::string const& folder);
    void remove(lt::storage_index_t storage);

    // Called when a peer requests a block.
    void asked(lt::storage_index_t storage, lt::peer_request const& request);

private:
    struct source {
        lt::file_storage const* files;
        std::string folder;
        // The indexes of the most recently requested parts of the torrent.
        std::deque<std::int64_t> recent;
    };
    struct queue;

    std::map<lt::storage_index_t, source> sources_;
    std::shared_ptr<queue> queue_;
};

} // namespace ws
