// Torrents whose pieces are spread over several save folders, usually on different disks. Each folder is an ordinary
// libtorrent storage with the torrent's usual layout, and each piece is read from and written to exactly one of them.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include <libtorrent/session_params.hpp>
#include <libtorrent/sha1_hash.hpp>

namespace ws {

struct span_layout {
    struct folder {
        std::string path;
        // Nothing is created there, not even an empty file.
        bool read_only;
    };

    std::vector<folder> folders;
    // For each piece, an index into folders.
    std::vector<std::uint8_t> piece_folders;
};

// The layouts of the torrents that span folders, while they are being added, by info-hash. Thread-safe.
class span_layouts {
public:
    // A null layout means that the torrent has only its save path.
    void set(lt::sha1_hash const& torrent, std::shared_ptr<span_layout const> layout);
    std::shared_ptr<span_layout const> find(lt::sha1_hash const& torrent) const;

private:
    mutable std::mutex mutex_;
    std::map<lt::sha1_hash, std::shared_ptr<span_layout const>> layouts_;
};

// Wraps a disk implementation so that it supports those layouts.
lt::disk_io_constructor_type with_spans(
    lt::disk_io_constructor_type inner, std::shared_ptr<span_layouts const> layouts);

} // namespace ws
