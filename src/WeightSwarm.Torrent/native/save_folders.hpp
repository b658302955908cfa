// Keeps libtorrent from creating a torrent's save folder or its parents. If that folder is missing, its disk has been
// unmounted or replaced, and a download would continue on whichever disk is now at that path.
#pragma once

#include <memory>
#include <string>

#include <sys/types.h>

namespace ws {

// Protects an absolute path for as long as the result lives. Thread-safe.
std::shared_ptr<void const> protect_save_folder(std::string path);

// As mkdir(2), but fails with ENOENT instead of creating a protected folder or one of its parents.
int make_unprotected_folder(char const* path, mode_t mode);

} // namespace ws
