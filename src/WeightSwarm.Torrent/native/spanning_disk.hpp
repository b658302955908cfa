// Routes libtorrent's disk jobs to folders and volumes. A torrent's pieces may be spread over several save folders.
// Each is an ordinary libtorrent storage with the torrent's usual layout, and each piece is in exactly one of them.
// Each volume has its own threads, write queue and open files, so that one that hangs cannot hold up the others.
#pragma once

#include <atomic>
#include <chrono>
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
        // As in ws_add.
        std::uint64_t volume;
    };

    std::vector<folder> folders;
    // For each piece, an index into folders; empty if there is only one.
    std::vector<std::uint8_t> piece_folders;
};

// The layouts of the torrents that are being added, by info-hash. Thread-safe.
class span_layouts {
public:
    // A null layout means that the torrent has only its save path, on volume 0.
    void set(lt::sha1_hash const& torrent, std::shared_ptr<span_layout const> layout);
    std::shared_ptr<span_layout const> find(lt::sha1_hash const& torrent) const;

private:
    mutable std::mutex mutex_;
    std::map<lt::sha1_hash, std::shared_ptr<span_layout const>> layouts_;
};

// The jobs of one volume. Changed only on libtorrent's network thread.
struct volume_progress {
    std::atomic<int> pending{0};
    // When a job last ended, or was given to the idle volume.
    std::atomic<std::chrono::steady_clock::time_point> since{};
};

// Finds the volumes that have stopped completing jobs. Thread-safe.
class volume_monitor {
public:
    // The result lives as long as the monitor.
    volume_progress& get(std::uint64_t volume);
    std::vector<std::uint64_t> list_stalled(std::chrono::milliseconds at_least) const;

private:
    mutable std::mutex mutex_;
    std::map<std::uint64_t, volume_progress> volumes_;
};

// Creates one instance of a disk implementation for each volume, and routes jobs by those layouts.
lt::disk_io_constructor_type with_spans(lt::disk_io_constructor_type inner, std::shared_ptr<span_layouts const> layouts,
    std::shared_ptr<volume_monitor> monitor);

} // namespace ws
