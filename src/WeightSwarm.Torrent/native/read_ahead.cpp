// See read_ahead.hpp.
#include "read_ahead.hpp"

#include <algorithm>
#include <condition_variable>
#include <mutex>
#include <thread>
#include <vector>

#include <fcntl.h>
#include <unistd.h>

namespace {

struct file_range {
    std::string path;
    std::int64_t offset;
    std::int64_t bytes;
};

// The maximum size of one read-ahead, large enough to amortise a seek. Larger pieces are read in several parts.
constexpr std::int64_t part_bytes = 4 << 20;
// The kernel limits each request to its own read-ahead window, which has this size on most disks.
constexpr std::int64_t step = 128 << 10;
constexpr std::size_t most_recent = 16, most_waiting = 256;
// Each volume has its own thread, which ends after this long without work.
constexpr auto idle_lifetime = std::chrono::seconds(60);

// Ignores a file that cannot be opened; the actual read reports the error.
void ask_system(file_range const& range)
{
    int const file = ::open(range.path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file < 0)
        return;
    for (std::int64_t at = 0; at < range.bytes; at += step)
        ::posix_fadvise(file, range.offset + at, std::min(step, range.bytes - at), POSIX_FADV_WILLNEED);
    ::close(file);
}

} // namespace

namespace ws {

struct read_ahead::queue {
    std::mutex mutex;
    std::condition_variable changed;
    std::deque<file_range> waiting;
    bool over = false, running = false;

    void run()
    {
        std::unique_lock<std::mutex> lock(mutex);
        while (changed.wait_for(lock, idle_lifetime, [this] { return over || !waiting.empty(); }) && !over) {
            auto const range = std::move(waiting.front());
            waiting.pop_front();
            lock.unlock();
            ask_system(range);
            lock.lock();
        }
        running = false;
    }
};

read_ahead::read_ahead() : queue_(std::make_shared<queue>()) {}

read_ahead::~read_ahead()
{
    std::lock_guard<std::mutex> lock(queue_->mutex);
    queue_->over = true;
    queue_->changed.notify_one();
}

void read_ahead::add(lt::storage_index_t storage, lt::file_storage const& files, std::string const& folder)
{
    sources_[storage] = {&files, folder, {}};
}

void read_ahead::remove(lt::storage_index_t storage) { sources_.erase(storage); }

void read_ahead::asked(lt::storage_index_t storage, lt::peer_request const& request)
{
    auto const found = sources_.find(storage);
    if (request.start % part_bytes != 0 || found == sources_.end())
        return;
    auto& [files, folder, recent] = found->second;
    auto const piece = static_cast<int>(request.piece) * std::int64_t(files->piece_length());
    auto begin = piece + request.start;
    auto end = std::min(begin + part_bytes, piece + files->piece_size(request.piece));
    // A second request for a small piece in the same part suggests that the rest of the part will follow.
    auto const part = begin / part_bytes;
    if (std::find(recent.begin(), recent.end(), part) != recent.end()) {
        begin = part * part_bytes;
        end = std::min(begin + part_bytes, files->total_size());
    } else {
        recent.push_back(part);
        if (recent.size() > most_recent)
            recent.pop_front();
    }
    std::lock_guard<std::mutex> lock(queue_->mutex);
    // Skip read-ahead if the disk cannot keep up.
    if (queue_->waiting.size() >= most_waiting)
        return;
    for (auto const& slice : files->map_block(lt::piece_index_t(0), begin, end - begin))
        if (!files->pad_file_at(slice.file_index))
            queue_->waiting.push_back({files->file_path(slice.file_index, folder), slice.offset, slice.size});
    queue_->changed.notify_one();
    // The thread is never joined, because it may block on a hung disk.
    if (!queue_->running)
        std::thread([queue = queue_] { queue->run(); }).detach();
    queue_->running = true;
}

} // namespace ws
