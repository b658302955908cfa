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

// The layouts of the torrents that span folders, by the save path that libtorrent knows. Thread-safe.
class span_layouts {
public:
    // A null layout means that the torrent has only its save path.
    void set(std::string const& save_path, std::shared_ptr<span_layout const> layout);
    std::shared_ptr<span_layout const> find(std::string const& save_path) const;

private:
    mutable std::mutex mutex_;
    std::map<std::string, std::shared_ptr<span_layout const>> layouts_;
};

// Wraps a disk implementation so that it supports those layouts.
lt::disk_io_constructor_type with_spans(
    lt::disk_io_constructor_type inner, std::shared_ptr<span_layouts const> layouts);

} // namespace ws
