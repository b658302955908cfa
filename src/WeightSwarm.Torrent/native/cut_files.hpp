// Storage for file systems without sparse files (exFAT, FAT), which allocate a file's full length however little is
// written. A file that spans several slices is stored as a folder of the same name, with one file per slice:
// path/slice-00012. libtorrent still sees whole files.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <libtorrent/session_params.hpp>

namespace ws {

// The save folders that store split files, with the number of pieces per slice in each. Thread-safe.
class cut_folders {
public:
    // Zero pieces means that the folder's files are not split.
    void set(std::string const& save_folder, int pieces_per_slice);
    int pieces_per_slice(std::string const& save_folder) const;

private:
    mutable std::mutex mutex_;
    std::map<std::string, int> pieces_;
};

// Wraps libtorrent's default storage so that it splits the files in those folders.
lt::disk_io_constructor_type with_cut_files(std::shared_ptr<cut_folders const> folders);

} // namespace ws
