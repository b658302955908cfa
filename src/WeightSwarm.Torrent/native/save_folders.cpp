// See save_folders.hpp.
#include "save_folders.hpp"

#include <cerrno>
#include <mutex>
#include <set>

#include <sys/stat.h>
#include <unistd.h>

#include <libtorrent/aux_/path.hpp>
#include <libtorrent/version.hpp>

namespace {

struct save_folder_set {
    std::mutex mutex;
    // Each ends with a slash, so that its parents are its prefixes.
    std::multiset<std::string> paths;
};

// Never destroyed, because a disk thread may outlive the process's static objects.
save_folder_set& save_folders = *new save_folder_set;

std::string with_final_slash(std::string path)
{
    if (path.empty() || path.back() != '/')
        path += '/';
    return path;
}

#ifdef LIBTORRENT_WEIGHTSWARM_PATCH
bool is_protected(std::string const& folder)
{
    std::lock_guard<std::mutex> lock(save_folders.mutex);
    auto const next = save_folders.paths.lower_bound(folder);
    return next != save_folders.paths.end() && next->compare(0, folder.size(), folder) == 0;
}

// As mkdir(2), but fails with ENOENT instead of creating a protected folder or one of its parents.
int make_unprotected_folder(char const* path, mode_t mode)
{
    if (!is_protected(with_final_slash(path)))
        return mkdir(path, mode);
    errno = access(path, F_OK) == 0 ? EEXIST : ENOENT;
    return -1;
}

// Only the patched libtorrent has this symbol, so this library cannot be loaded with another by mistake.
[[gnu::constructor]] void install_mkdir_hook() { lt::mkdir_hook = &make_unprotected_folder; }
#endif

} // namespace

std::shared_ptr<void const> ws::protect_save_folder(std::string path)
{
    std::unique_lock<std::mutex> adding(save_folders.mutex);
    auto const entry = save_folders.paths.insert(with_final_slash(std::move(path)));
    adding.unlock();
    return {&*entry, [entry](void const*) {
        std::lock_guard<std::mutex> removing(save_folders.mutex);
        save_folders.paths.erase(entry);
    }};
}
