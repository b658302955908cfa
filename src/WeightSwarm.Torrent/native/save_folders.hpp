// Keeps libtorrent from creating a torrent's save folder or its parents. If that folder is missing, its disk has been
// unmounted or replaced, and a download would continue on whichever disk is now at that path.
#pragma once

#include <memory>
#include <string>

namespace ws {

// Protects an absolute path for as long as the result lives. Thread-safe. No effect with the system's libtorrent.
std::shared_ptr<void const> protect_save_folder(std::string path);

} // namespace ws
