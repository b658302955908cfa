// See spanning_disk.hpp.
#include "spanning_disk.hpp"
#include "save_folders.hpp"

#include <algorithm>
#include <future>

#include <libtorrent/add_torrent_params.hpp>
#include <libtorrent/disk_buffer_holder.hpp>
#include <libtorrent/disk_interface.hpp>
#include <libtorrent/file_storage.hpp>
#include <libtorrent/peer_request.hpp>
#include <libtorrent/performance_counters.hpp>
#include <libtorrent/settings_pack.hpp>

namespace {

using priorities = lt::aux::vector<lt::download_priority_t, lt::file_index_t>;
using check_handler = std::function<void(lt::status_t, lt::storage_error const&)>;

// The session's settings as one volume sees them: the volumes share the limit on open files equally.
class volume_settings final : public lt::settings_interface {
public:
    volume_settings(lt::settings_interface const& session, int count) : volumes(count), session_(session) {}

    int get_int(int name) const override
    {
        auto const value = session_.get_int(name);
        if (name == lt::settings_pack::file_pool_size)
            return std::max(2, value / volumes);
        // A thread keeps its file open even after the pool has evicted it.
        if (name == lt::settings_pack::aio_threads)
            return std::min(value, get_int(lt::settings_pack::file_pool_size) - 1);
        return value;
    }

    std::string const& get_str(int name) const override { return session_.get_str(name); }
    bool get_bool(int name) const override { return session_.get_bool(name); }
    bool has_val(int name) const override { return session_.has_val(name); }

    // A disk implementation only reads its settings.
    void set_str(int, std::string) override {}
    void set_int(int, int) override {}
    void set_bool(int, bool) override {}

    std::atomic<int> volumes;

private:
    lt::settings_interface const& session_;
};

struct volume {
    volume(lt::settings_interface const& session, int count, ws::volume_progress& jobs)
        : settings(session, count), progress(jobs)
    {
    }

    bool is_resizing() const
    {
        return resizing.valid() && resizing.wait_for(std::chrono::seconds(0)) != std::future_status::ready;
    }

    // Closes the files beyond the new share on another thread, because closing a file may hang.
    void share_with(int count)
    {
        if (is_resizing())
            return;
        settings.volumes = count;
        resizing = std::async(std::launch::async, [this] { disk->settings_updated(); });
    }

    // Counts a job as pending until its handler, which may be empty, is called.
    template <typename... Results>
    std::function<void(Results...)> track(std::function<void(Results...)> handler)
    {
        if (progress.pending == 0)
            progress.since = std::chrono::steady_clock::now();
        ++progress.pending;
        return [&jobs = progress, then = std::move(handler)](Results... results) {
            jobs.since = std::chrono::steady_clock::now();
            --jobs.pending;
            if (then)
                then(std::forward<Results>(results)...);
        };
    }

    volume_settings settings;
    ws::volume_progress& progress;
    std::unique_ptr<lt::disk_interface> disk;
    std::future<void> resizing;
};

struct folder_storage {
    volume* on;
    lt::storage_holder index;
};

struct spanning_storage {
    std::shared_ptr<ws::span_layout const> layout;
    // One per folder of the layout.
    std::vector<folder_storage> folders;
    std::vector<std::shared_ptr<void const>> protections;
};

// libtorrent creates a missing empty file when it checks a folder, unless the file is not wanted.
priorities without_empty_files(lt::file_storage const& files)
{
    priorities result;
    for (auto const file : files.file_range())
        result.push_back(files.file_size(file) == 0 ? lt::dont_download : lt::default_priority);
    return result;
}

// A status may carry flags in its high bits.
int get_severity(lt::status_t status)
{
    auto const code = static_cast<lt::status_t>(static_cast<int>(status) & 0xf);
    return code == lt::status_t::no_error ? 0 : code == lt::status_t::need_full_check ? 1 : 2;
}

// Collects the checks of all folders and reports the worst result.
struct combined_check {
    std::size_t pending;
    check_handler handler;
    lt::status_t status = lt::status_t::no_error;
    lt::storage_error error{};

    void add(lt::status_t next, lt::storage_error const& next_error)
    {
        if (get_severity(next) > get_severity(status)) {
            status = next;
            error = next_error;
        }
        if (--pending == 0)
            handler(status, error);
    }
};

// Each folder must contain only the trusted pieces that belong to it.
std::shared_ptr<lt::add_torrent_params> restrict_to_folder(
    lt::add_torrent_params const* resume_data, ws::span_layout const& layout, std::size_t folder)
{
    auto own = std::make_shared<lt::add_torrent_params>();
    if (resume_data == nullptr)
        return own;
    own->have_pieces = resume_data->have_pieces;
    for (auto const piece : own->have_pieces.range())
        if (layout.piece_folders.at(static_cast<std::size_t>(static_cast<int>(piece))) != folder)
            own->have_pieces.clear_bit(piece);
    return own;
}

// All calls and all handlers run on libtorrent's network thread.
class spanning_disk final : public lt::disk_interface {
public:
    using disk_factory = std::function<std::unique_ptr<lt::disk_interface>(lt::settings_interface const&)>;

    spanning_disk(disk_factory create, lt::settings_interface const& settings,
        std::shared_ptr<ws::span_layouts const> layouts, std::shared_ptr<ws::volume_monitor> monitor)
        : create_(std::move(create)), settings_(settings), layouts_(std::move(layouts)), monitor_(std::move(monitor))
    {
    }

    lt::storage_holder new_torrent(lt::storage_params const& p, std::shared_ptr<void> const& torrent) override
    {
        spanning_storage span{layouts_->find(p.info_hash), {}, {}};
        if (!span.layout)
            span.layout = std::make_shared<ws::span_layout>(ws::span_layout{{{p.path, false, 0}}, {}});
        auto const read_only = without_empty_files(p.files);
        for (auto const& folder : span.layout->folders) {
            span.protections.push_back(ws::protect_save_folder(folder.path));
            auto& on = open_volume(folder.volume);
            lt::storage_params const own(
                p.files, p.mapped_files, folder.path, p.mode, folder.read_only ? read_only : p.priorities, p.info_hash);
            span.folders.push_back({&on, on.disk->new_torrent(own, torrent)});
        }
        while (spans_.count(++last_index_) != 0) {
        }
        spans_[last_index_] = std::move(span);
        return lt::storage_holder(last_index_, *this);
    }

    void remove_torrent(lt::storage_index_t storage) override { spans_.erase(storage); }

    void async_read(lt::storage_index_t storage, lt::peer_request const& r,
        std::function<void(lt::disk_buffer_holder, lt::storage_error const&)> handler,
        lt::disk_job_flags_t flags) override
    {
        auto const& [on, index] = route(storage, r.piece);
        on->disk->async_read(index, r, on->track(std::move(handler)), flags);
    }

    bool async_write(lt::storage_index_t storage, lt::peer_request const& r, char const* buf,
        std::shared_ptr<lt::disk_observer> o, std::function<void(lt::storage_error const&)> handler,
        lt::disk_job_flags_t flags) override
    {
        auto const& [on, index] = route(storage, r.piece);
        return on->disk->async_write(index, r, buf, std::move(o), on->track(std::move(handler)), flags);
    }

    void async_hash(lt::storage_index_t storage, lt::piece_index_t piece, lt::span<lt::sha256_hash> v2,
        lt::disk_job_flags_t flags,
        std::function<void(lt::piece_index_t, lt::sha1_hash const&, lt::storage_error const&)> handler) override
    {
        auto const& [on, index] = route(storage, piece);
        on->disk->async_hash(index, piece, v2, flags, on->track(std::move(handler)));
    }

    void async_hash2(lt::storage_index_t storage, lt::piece_index_t piece, int offset, lt::disk_job_flags_t flags,
        std::function<void(lt::piece_index_t, lt::sha256_hash const&, lt::storage_error const&)> handler) override
    {
        auto const& [on, index] = route(storage, piece);
        on->disk->async_hash2(index, piece, offset, flags, on->track(std::move(handler)));
    }

    void async_clear_piece(lt::storage_index_t storage, lt::piece_index_t piece,
        std::function<void(lt::piece_index_t)> handler) override
    {
        auto const& [on, index] = route(storage, piece);
        on->disk->async_clear_piece(index, piece, on->track(std::move(handler)));
    }

    void async_check_files(lt::storage_index_t storage, lt::add_torrent_params const* resume_data,
        lt::aux::vector<std::string, lt::file_index_t> links, check_handler handler) override
    {
        auto const& [layout, folders, protections] = spans_.at(storage);
        if (folders.size() == 1) {
            auto const& [on, index] = folders.front();
            on->disk->async_check_files(index, resume_data, std::move(links), on->track(std::move(handler)));
            return;
        }
        auto const check = std::make_shared<combined_check>(combined_check{folders.size(), std::move(handler)});
        for (std::size_t folder = 0; folder < folders.size(); ++folder) {
            auto const& [on, index] = folders[folder];
            // The handler keeps the resume data alive for the disk thread.
            auto const own = restrict_to_folder(resume_data, *layout, folder);
            on->disk->async_check_files(index, own.get(), {}, on->track(check_handler(
                [check, own](lt::status_t status, lt::storage_error const& error) { check->add(status, error); })));
        }
    }

    void async_release_files(lt::storage_index_t storage, std::function<void()> handler) override
    {
        for_all_folders(&lt::disk_interface::async_release_files, storage, std::move(handler));
    }

    void async_stop_torrent(lt::storage_index_t storage, std::function<void()> handler) override
    {
        for_all_folders(&lt::disk_interface::async_stop_torrent, storage, std::move(handler));
    }

    // This library never changes file priorities, and never moves, renames or deletes files through libtorrent.
    void async_set_file_priority(lt::storage_index_t storage, priorities prio,
        std::function<void(lt::storage_error const&, priorities)> handler) override
    {
        auto const& [on, index] = first_folder(storage);
        on->disk->async_set_file_priority(index, std::move(prio), std::move(handler));
    }

    void async_move_storage(lt::storage_index_t storage, std::string p, lt::move_flags_t flags,
        std::function<void(lt::status_t, std::string const&, lt::storage_error const&)> handler) override
    {
        auto const& [on, index] = first_folder(storage);
        on->disk->async_move_storage(index, std::move(p), flags, std::move(handler));
    }

    void async_rename_file(lt::storage_index_t storage, lt::file_index_t file, std::string name,
        std::function<void(std::string const&, lt::file_index_t, lt::storage_error const&)> handler) override
    {
        auto const& [on, index] = first_folder(storage);
        on->disk->async_rename_file(index, file, std::move(name), std::move(handler));
    }

    void async_delete_files(lt::storage_index_t storage, lt::remove_flags_t options,
        std::function<void(lt::storage_error const&)> handler) override
    {
        auto const& [on, index] = first_folder(storage);
        on->disk->async_delete_files(index, options, std::move(handler));
    }

    std::vector<lt::open_file_state> get_status(lt::storage_index_t storage) const override
    {
        auto const& [on, index] = first_folder(storage);
        return on->disk->get_status(index);
    }

    // Each volume overwrites these gauges with its own values.
    void update_stats_counters(lt::counters& c) const override
    {
        std::pair<int, std::int64_t> sums[] = {{lt::counters::num_read_jobs, 0}, {lt::counters::num_write_jobs, 0},
            {lt::counters::num_jobs, 0}, {lt::counters::queued_disk_jobs, 0}, {lt::counters::disk_blocks_in_use, 0}};
        for (auto const& [id, each] : volumes_) {
            each->disk->update_stats_counters(c);
            for (auto& [gauge, sum] : sums)
                c.set_value(gauge, sum += c[gauge]);
        }
    }

    void abort(bool wait) override
    {
        for (auto const& [id, each] : volumes_)
            each->disk->abort(wait);
    }

    void submit_jobs() override
    {
        for (auto const& [id, each] : volumes_)
            each->disk->submit_jobs();
    }

    void settings_updated() override
    {
        for (auto const& [id, each] : volumes_)
            if (!each->is_resizing())
                each->disk->settings_updated();
    }

private:
    using storage_call = void (lt::disk_interface::*)(lt::storage_index_t, std::function<void()>);

    // Volumes are never closed. An idle one costs little, because libtorrent stops idle threads.
    volume& open_volume(std::uint64_t id)
    {
        if (auto const found = volumes_.find(id); found != volumes_.end())
            return *found->second;
        auto const count = static_cast<int>(volumes_.size()) + 1;
        for (auto const& [other, each] : volumes_)
            each->share_with(count);
        auto added = std::make_unique<volume>(settings_, count, monitor_->get(id));
        added->disk = create_(added->settings);
        return *(volumes_[id] = std::move(added));
    }

    folder_storage const& first_folder(lt::storage_index_t storage) const { return spans_.at(storage).folders.front(); }

    folder_storage const& route(lt::storage_index_t storage, lt::piece_index_t piece) const
    {
        auto const& [layout, folders, protections] = spans_.at(storage);
        auto const at = static_cast<std::size_t>(static_cast<int>(piece));
        return folders[layout->piece_folders.empty() ? 0 : layout->piece_folders.at(at)];
    }

    // Runs the handler, which may be empty, once the call has completed for every folder.
    void for_all_folders(storage_call call, lt::storage_index_t storage, std::function<void()> handler)
    {
        auto const& folders = spans_.at(storage).folders;
        auto const pending = std::make_shared<std::size_t>(folders.size());
        for (auto const& [on, index] : folders)
            (*on->disk.*call)(index, on->track(std::function<void()>([pending, handler] {
                if (--*pending == 0 && handler)
                    handler();
            })));
    }

    disk_factory create_;
    lt::settings_interface const& settings_;
    std::shared_ptr<ws::span_layouts const> layouts_;
    std::shared_ptr<ws::volume_monitor> monitor_;
    std::map<std::uint64_t, std::unique_ptr<volume>> volumes_;
    // Declared after the volumes, which the holders use when they are destroyed.
    std::map<lt::storage_index_t, spanning_storage> spans_;
    lt::storage_index_t last_index_{0};
};

} // namespace

namespace ws {

void span_layouts::set(lt::sha1_hash const& torrent, std::shared_ptr<span_layout const> layout)
{
    std::lock_guard<std::mutex> lock(mutex_);
    if (layout)
        layouts_[torrent] = std::move(layout);
    else
        layouts_.erase(torrent);
}

std::shared_ptr<span_layout const> span_layouts::find(lt::sha1_hash const& torrent) const
{
    std::lock_guard<std::mutex> lock(mutex_);
    auto const found = layouts_.find(torrent);
    return found == layouts_.end() ? nullptr : found->second;
}

volume_progress& volume_monitor::get(std::uint64_t volume)
{
    std::lock_guard<std::mutex> lock(mutex_);
    return volumes_[volume];
}

std::vector<std::uint64_t> volume_monitor::list_stalled(std::chrono::milliseconds at_least) const
{
    std::lock_guard<std::mutex> lock(mutex_);
    std::vector<std::uint64_t> stalled;
    for (auto const& [id, jobs] : volumes_)
        if (jobs.pending > 0 && std::chrono::steady_clock::now() - jobs.since.load() >= at_least)
            stalled.push_back(id);
    return stalled;
}

lt::disk_io_constructor_type with_spans(lt::disk_io_constructor_type inner, std::shared_ptr<span_layouts const> layouts,
    std::shared_ptr<volume_monitor> monitor)
{
    return [=](lt::io_context& context, lt::settings_interface const& settings, lt::counters& counters) {
        auto create = [inner, &context, &counters](auto const& own) { return inner(context, own, counters); };
        return std::make_unique<spanning_disk>(std::move(create), settings, layouts, monitor);
    };
}

} // namespace ws
