// See spanning_disk.hpp.
#include "spanning_disk.hpp"

#include <libtorrent/add_torrent_params.hpp>
#include <libtorrent/disk_buffer_holder.hpp>
#include <libtorrent/disk_interface.hpp>
#include <libtorrent/file_storage.hpp>
#include <libtorrent/peer_request.hpp>

namespace {

using priorities = lt::aux::vector<lt::download_priority_t, lt::file_index_t>;
using check_handler = std::function<void(lt::status_t, lt::storage_error const&)>;

struct spanning_storage {
    std::shared_ptr<ws::span_layout const> layout;
    // One per folder of the layout.
    std::vector<lt::storage_holder> storages;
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
    spanning_disk(std::unique_ptr<lt::disk_interface> inner, std::shared_ptr<ws::span_layouts const> layouts)
        : inner_(std::move(inner)), layouts_(std::move(layouts))
    {
    }

    lt::storage_holder new_torrent(lt::storage_params const& p, std::shared_ptr<void> const& torrent) override
    {
        spanning_storage span{layouts_->find(p.info_hash), {}};
        if (!span.layout)
            return inner_->new_torrent(p, torrent);
        auto const read_only = without_empty_files(p.files);
        for (auto const& folder : span.layout->folders)
            span.storages.push_back(inner_->new_torrent(
                lt::storage_params(p.files, p.mapped_files, folder.path, p.mode,
                    folder.read_only ? read_only : p.priorities, p.info_hash),
                torrent));
        lt::storage_index_t const index = span.storages.front();
        spans_[index] = std::move(span);
        return lt::storage_holder(index, *this);
    }

    // Called only for spanning torrents: the holders of the others refer to the inner disk.
    void remove_torrent(lt::storage_index_t storage) override { spans_.erase(storage); }

    void async_read(lt::storage_index_t storage, lt::peer_request const& r,
        std::function<void(lt::disk_buffer_holder, lt::storage_error const&)> handler,
        lt::disk_job_flags_t flags) override
    {
        inner_->async_read(route(storage, r.piece), r, std::move(handler), flags);
    }

    bool async_write(lt::storage_index_t storage, lt::peer_request const& r, char const* buf,
        std::shared_ptr<lt::disk_observer> o, std::function<void(lt::storage_error const&)> handler,
        lt::disk_job_flags_t flags) override
    {
        return inner_->async_write(route(storage, r.piece), r, buf, std::move(o), std::move(handler), flags);
    }

    void async_hash(lt::storage_index_t storage, lt::piece_index_t piece, lt::span<lt::sha256_hash> v2,
        lt::disk_job_flags_t flags,
        std::function<void(lt::piece_index_t, lt::sha1_hash const&, lt::storage_error const&)> handler) override
    {
        inner_->async_hash(route(storage, piece), piece, v2, flags, std::move(handler));
    }

    void async_hash2(lt::storage_index_t storage, lt::piece_index_t piece, int offset, lt::disk_job_flags_t flags,
        std::function<void(lt::piece_index_t, lt::sha256_hash const&, lt::storage_error const&)> handler) override
    {
        inner_->async_hash2(route(storage, piece), piece, offset, flags, std::move(handler));
    }

    void async_clear_piece(lt::storage_index_t storage, lt::piece_index_t piece,
        std::function<void(lt::piece_index_t)> handler) override
    {
        inner_->async_clear_piece(route(storage, piece), piece, std::move(handler));
    }

    void async_check_files(lt::storage_index_t storage, lt::add_torrent_params const* resume_data,
        lt::aux::vector<std::string, lt::file_index_t> links, check_handler handler) override
    {
        auto const found = spans_.find(storage);
        if (found == spans_.end()) {
            inner_->async_check_files(storage, resume_data, std::move(links), std::move(handler));
            return;
        }
        auto const& [layout, storages] = found->second;
        auto const check = std::make_shared<combined_check>(combined_check{storages.size(), std::move(handler)});
        for (std::size_t folder = 0; folder < storages.size(); ++folder) {
            // The handler keeps the resume data alive for the disk thread.
            auto const own = restrict_to_folder(resume_data, *layout, folder);
            inner_->async_check_files(storages[folder], own.get(), {},
                [check, own](lt::status_t status, lt::storage_error const& error) { check->add(status, error); });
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
        inner_->async_set_file_priority(storage, std::move(prio), std::move(handler));
    }

    void async_move_storage(lt::storage_index_t storage, std::string p, lt::move_flags_t flags,
        std::function<void(lt::status_t, std::string const&, lt::storage_error const&)> handler) override
    {
        inner_->async_move_storage(storage, std::move(p), flags, std::move(handler));
    }

    void async_rename_file(lt::storage_index_t storage, lt::file_index_t index, std::string name,
        std::function<void(std::string const&, lt::file_index_t, lt::storage_error const&)> handler) override
    {
        inner_->async_rename_file(storage, index, std::move(name), std::move(handler));
    }

    void async_delete_files(lt::storage_index_t storage, lt::remove_flags_t options,
        std::function<void(lt::storage_error const&)> handler) override
    {
        inner_->async_delete_files(storage, options, std::move(handler));
    }

    std::vector<lt::open_file_state> get_status(lt::storage_index_t storage) const override
    {
        return inner_->get_status(storage);
    }

    void update_stats_counters(lt::counters& c) const override { inner_->update_stats_counters(c); }
    void abort(bool wait) override { inner_->abort(wait); }
    void submit_jobs() override { inner_->submit_jobs(); }
    void settings_updated() override { inner_->settings_updated(); }

private:
    using storage_call = void (lt::disk_interface::*)(lt::storage_index_t, std::function<void()>);

    lt::storage_index_t route(lt::storage_index_t storage, lt::piece_index_t piece) const
    {
        auto const found = spans_.find(storage);
        if (found == spans_.end())
            return storage;
        auto const& [layout, storages] = found->second;
        return storages[layout->piece_folders.at(static_cast<std::size_t>(static_cast<int>(piece)))];
    }

    // Runs the handler, which may be empty, once the call has completed for every folder.
    void for_all_folders(storage_call call, lt::storage_index_t storage, std::function<void()> handler)
    {
        auto const found = spans_.find(storage);
        if (found == spans_.end()) {
            (*inner_.*call)(storage, std::move(handler));
            return;
        }
        auto const pending = std::make_shared<std::size_t>(found->second.storages.size());
        for (auto const& each : found->second.storages)
            (*inner_.*call)(each, [pending, handler] {
                if (--*pending == 0 && handler)
                    handler();
            });
    }

    std::unique_ptr<lt::disk_interface> inner_;
    std::shared_ptr<ws::span_layouts const> layouts_;
    // Declared after the inner disk, which the holders use when they are destroyed.
    std::map<lt::storage_index_t, spanning_storage> spans_;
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

lt::disk_io_constructor_type with_spans(
    lt::disk_io_constructor_type inner, std::shared_ptr<span_layouts const> layouts)
{
    return [inner, layouts](lt::io_context& context, lt::settings_interface const& settings, lt::counters& counters) {
        return std::make_unique<spanning_disk>(inner(context, settings, counters), layouts);
    };
}

} // namespace ws
