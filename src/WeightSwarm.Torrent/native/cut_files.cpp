// See cut_files.hpp. libtorrent's storage gets a different file list from the torrent's: the same bytes in the same
// order, split at slice boundaries. File indexes in errors are mapped back to the torrent's files.
#include "cut_files.hpp"
#include "read_ahead.hpp"

#include <algorithm>
#include <cstdio>
#include <vector>

#include <libtorrent/add_torrent_params.hpp>
#include <libtorrent/disk_buffer_holder.hpp>
#include <libtorrent/disk_interface.hpp>
#include <libtorrent/file_storage.hpp>
#include <libtorrent/peer_request.hpp>
#include <libtorrent/session.hpp>

namespace {

using priorities = lt::aux::vector<lt::download_priority_t, lt::file_index_t>;

struct cut_layout {
    lt::file_storage files;
    // For each stored file, the index of the torrent's file that contains it.
    std::vector<lt::file_index_t> whole;

    lt::storage_error of_whole(lt::storage_error error) const
    {
        auto const part = static_cast<int>(error.file());
        if (part >= 0 && part < static_cast<int>(whole.size()))
            error.file(whole[static_cast<std::size_t>(part)]);
        return error;
    }

    // A torrent may have fewer priorities than files; the remaining files get the default.
    priorities of_parts(priorities const& of_files) const
    {
        priorities parts;
        if (of_files.empty())
            return parts;
        for (auto const file : whole)
            parts.push_back(file < of_files.end_index() ? of_files[file] : lt::default_priority);
        return parts;
    }
};

void add(cut_layout& layout, lt::file_index_t whole, std::string const& path, std::int64_t bytes,
    lt::file_flags_t flags)
{
    layout.files.add_file(path, bytes, flags);
    layout.whole.push_back(whole);
}

void add_parts(cut_layout& layout, lt::file_storage const& files, lt::file_index_t file, std::int64_t slice_bytes)
{
    auto const path = files.file_path(file);
    auto const begin = files.file_offset(file), end = begin + files.file_size(file);
    if (files.pad_file_at(file) || begin == end || begin / slice_bytes == (end - 1) / slice_bytes) {
        add(layout, file, path, end - begin, files.file_flags(file));
        return;
    }
    for (auto slice = begin / slice_bytes; slice * slice_bytes < end; ++slice) {
        char name[32];
        std::snprintf(name, sizeof(name), "/slice-%05d", static_cast<int>(slice));
        auto const from = std::max(begin, slice * slice_bytes), to = std::min(end, (slice + 1) * slice_bytes);
        add(layout, file, path + name, to - from, {});
    }
}

std::shared_ptr<cut_layout const> cut(lt::file_storage const& files, int pieces_per_slice)
{
    auto layout = std::make_shared<cut_layout>();
    layout->files.set_piece_length(files.piece_length());
    for (auto const file : files.file_range()) {
        // A torrent without pad files may have gaps between its files.
        auto const gap = files.file_offset(file) - layout->files.total_size();
        if (gap > 0)
            add(*layout, file, files.name() + "/.pad/" + std::to_string(gap), gap, lt::file_storage::flag_pad_file);
        add_parts(*layout, files, file, std::int64_t(files.piece_length()) * pieces_per_slice);
    }
    layout->files.set_num_pieces(files.num_pieces());
    return layout;
}

// All calls and all handlers run on libtorrent's network thread.
class cutting_disk final : public lt::disk_interface {
public:
    cutting_disk(std::unique_ptr<lt::disk_interface> inner, std::shared_ptr<ws::cut_folders const> folders)
        : inner_(std::move(inner)), folders_(std::move(folders))
    {
    }

    lt::storage_holder new_torrent(lt::storage_params const& p, std::shared_ptr<void> const& torrent) override
    {
        auto const pieces = folders_->pieces_per_slice(p.path);
        if (pieces == 0) {
            auto whole = inner_->new_torrent(p, torrent);
            layouts_.erase(whole);
            ahead_.add(whole, p.mapped_files ? *p.mapped_files : p.files, p.path);
            return whole;
        }
        auto const layout = cut(p.files, pieces);
        auto const of_parts = layout->of_parts(p.priorities);
        auto holder = inner_->new_torrent(
            lt::storage_params(p.files, &layout->files, p.path, p.mode, of_parts, p.info_hash), torrent);
        layouts_[holder] = layout;
        ahead_.add(holder, layout->files, p.path);
        return holder;
    }

    void remove_torrent(lt::storage_index_t storage) override
    {
        ahead_.remove(storage);
        inner_->remove_torrent(storage);
    }

    void async_read(lt::storage_index_t storage, lt::peer_request const& r,
        std::function<void(lt::disk_buffer_holder, lt::storage_error const&)> handler,
        lt::disk_job_flags_t flags) override
    {
        ahead_.asked(storage, r);
        if (auto const layout = layout_of(storage))
            handler = [layout, then = std::move(handler)](lt::disk_buffer_holder buffer, lt::storage_error const& e) {
                then(std::move(buffer), layout->of_whole(e));
            };
        inner_->async_read(storage, r, std::move(handler), flags);
    }

    bool async_write(lt::storage_index_t storage, lt::peer_request const& r, char const* buf,
        std::shared_ptr<lt::disk_observer> o, std::function<void(lt::storage_error const&)> handler,
        lt::disk_job_flags_t flags) override
    {
        if (auto const layout = layout_of(storage))
            handler = [layout, then = std::move(handler)](lt::storage_error const& e) { then(layout->of_whole(e)); };
        return inner_->async_write(storage, r, buf, std::move(o), std::move(handler), flags);
    }

    void async_hash(lt::storage_index_t storage, lt::piece_index_t piece, lt::span<lt::sha256_hash> v2,
        lt::disk_job_flags_t flags,
        std::function<void(lt::piece_index_t, lt::sha1_hash const&, lt::storage_error const&)> handler) override
    {
        if (auto const layout = layout_of(storage))
            handler = [layout, then = std::move(handler)](
                          lt::piece_index_t at, lt::sha1_hash const& hash, lt::storage_error const& e) {
                then(at, hash, layout->of_whole(e));
            };
        inner_->async_hash(storage, piece, v2, flags, std::move(handler));
    }

    void async_hash2(lt::storage_index_t storage, lt::piece_index_t piece, int offset, lt::disk_job_flags_t flags,
        std::function<void(lt::piece_index_t, lt::sha256_hash const&, lt::storage_error const&)> handler) override
    {
        if (auto const layout = layout_of(storage))
            handler = [layout, then = std::move(handler)](
                          lt::piece_index_t at, lt::sha256_hash const& hash, lt::storage_error const& e) {
                then(at, hash, layout->of_whole(e));
            };
        inner_->async_hash2(storage, piece, offset, flags, std::move(handler));
    }

    void async_check_files(lt::storage_index_t storage, lt::add_torrent_params const* resume_data,
        lt::aux::vector<std::string, lt::file_index_t> links,
        std::function<void(lt::status_t, lt::storage_error const&)> handler) override
    {
        if (auto const layout = layout_of(storage)) {
            // Only unsplit files can be linked to those of another torrent.
            links.clear();
            handler = [layout, then = std::move(handler)](lt::status_t status, lt::storage_error const& e) {
                then(status, layout->of_whole(e));
            };
        }
        inner_->async_check_files(storage, resume_data, std::move(links), std::move(handler));
    }

    void async_set_file_priority(lt::storage_index_t storage, priorities prio,
        std::function<void(lt::storage_error const&, priorities)> handler) override
    {
        auto const layout = layout_of(storage);
        if (!layout) {
            inner_->async_set_file_priority(storage, std::move(prio), std::move(handler));
            return;
        }
        auto parts = layout->of_parts(prio);
        inner_->async_set_file_priority(storage, std::move(parts),
            [layout, prio = std::move(prio), then = std::move(handler)](lt::storage_error const& e, priorities) {
                then(layout->of_whole(e), prio);
            });
    }

    // This library never moves, renames or deletes files through libtorrent.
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

    void async_release_files(lt::storage_index_t storage, std::function<void()> handler) override
    {
        inner_->async_release_files(storage, std::move(handler));
    }

    void async_stop_torrent(lt::storage_index_t storage, std::function<void()> handler) override
    {
        inner_->async_stop_torrent(storage, std::move(handler));
    }

    void async_clear_piece(lt::storage_index_t storage, lt::piece_index_t index,
        std::function<void(lt::piece_index_t)> handler) override
    {
        inner_->async_clear_piece(storage, index, std::move(handler));
    }

    void update_stats_counters(lt::counters& c) const override { inner_->update_stats_counters(c); }

    std::vector<lt::open_file_state> get_status(lt::storage_index_t storage) const override
    {
        auto states = inner_->get_status(storage);
        if (auto const layout = layout_of(storage))
            for (auto& state : states)
                state.file_index = layout->whole.at(static_cast<std::size_t>(static_cast<int>(state.file_index)));
        return states;
    }

    void abort(bool wait) override { inner_->abort(wait); }
    void submit_jobs() override { inner_->submit_jobs(); }
    void settings_updated() override { inner_->settings_updated(); }

private:
    std::shared_ptr<cut_layout const> layout_of(lt::storage_index_t storage) const
    {
        auto const found = layouts_.find(storage);
        return found == layouts_.end() ? nullptr : found->second;
    }

    std::unique_ptr<lt::disk_interface> inner_;
    std::shared_ptr<ws::cut_folders const> folders_;
    std::map<lt::storage_index_t, std::shared_ptr<cut_layout const>> layouts_;
    ws::read_ahead ahead_;
};

} // namespace

namespace ws {

void cut_folders::set(std::string const& save_folder, int pieces_per_slice)
{
    std::lock_guard<std::mutex> lock(mutex_);
    if (pieces_per_slice > 0)
        pieces_[save_folder] = pieces_per_slice;
    else
        pieces_.erase(save_folder);
}

int cut_folders::pieces_per_slice(std::string const& save_folder) const
{
    std::lock_guard<std::mutex> lock(mutex_);
    auto const found = pieces_.find(save_folder);
    return found == pieces_.end() ? 0 : found->second;
}

lt::disk_io_constructor_type with_cut_files(std::shared_ptr<cut_folders const> folders)
{
    return [folders](lt::io_context& context, lt::settings_interface const& settings, lt::counters& counters) {
        return std::make_unique<cutting_disk>(
            lt::default_disk_io_constructor(context, settings, counters), folders);
    };
}

} // namespace ws
