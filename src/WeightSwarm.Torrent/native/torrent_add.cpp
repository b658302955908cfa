// Adding and removing torrents.
#include "internal.hpp"

#include <algorithm>

#include <libtorrent/add_torrent_params.hpp>
#include <libtorrent/file_storage.hpp>
#include <libtorrent/read_resume_data.hpp>
#include <libtorrent/torrent_flags.hpp>

namespace {

lt::add_torrent_params start_from(ws_span resume_data, lt::torrent_info const& info)
{
    if (resume_data.length == 0)
        return {};
    lt::load_torrent_limits limits;
    limits.max_decode_tokens = 20'000'000;
    auto params = lt::read_resume_data(ws::chars_of(resume_data), limits);
    if (params.info_hashes != info.info_hashes())
        throw ws::failure("the resume data belong to another torrent; add it without them");
    params.piece_priorities.clear();
    return params;
}

void set_priorities(lt::add_torrent_params& params, ws_span priorities)
{
    if (priorities.length == 0)
        return;
    if (priorities.length != params.ti->num_pieces())
        throw ws::failure("there are " + std::to_string(priorities.length) + " piece priorities; the torrent has "
            + std::to_string(params.ti->num_pieces()) + " pieces");
    params.piece_priorities.clear();
    for (std::int64_t i = 0; i < priorities.length; ++i)
        params.piece_priorities.push_back(lt::download_priority_t(priorities.data[i]));
}

void set_have(lt::add_torrent_params& params, ws_span have)
{
    if (have.length == 0)
        return;
    if (have.length != params.ti->num_pieces())
        throw ws::failure("the have-bitmap has " + std::to_string(have.length) + " pieces; the torrent has "
            + std::to_string(params.ti->num_pieces()));
    params.have_pieces.resize(static_cast<int>(have.length), false);
    params.have_pieces.clear_all();
    for (std::int64_t i = 0; i < have.length; ++i)
        if (have.data[i] != 0)
            params.have_pieces.set_bit(lt::piece_index_t(static_cast<int>(i)));
    params.unfinished_pieces.clear();
    params.verified_pieces.clear();
}

// libtorrent creates a missing empty file when it starts a torrent, unless the file is not wanted.
void leave_empty_files_alone(lt::add_torrent_params& params)
{
    auto const& files = params.ti->files();
    params.file_priorities.assign(static_cast<std::size_t>(files.num_files()), lt::default_priority);
    for (auto const file : files.file_range())
        if (files.file_size(file) == 0)
            params.file_priorities[static_cast<std::size_t>(static_cast<int>(file))] = lt::dont_download;
}

void set_flags(lt::add_torrent_params& params, bool read_only, bool is_private)
{
    // Neither paused nor queued by libtorrent: the planner decides what runs.
    params.flags = lt::torrent_flags::duplicate_is_error | lt::torrent_flags::override_trackers
        | lt::torrent_flags::override_web_seeds | lt::torrent_flags::apply_ip_filter;
    if (is_private)
        params.flags |= lt::torrent_flags::disable_dht | lt::torrent_flags::disable_pex
            | lt::torrent_flags::disable_lsd;
    params.file_priorities.clear();
    if (!read_only)
        return;
    params.flags |= lt::torrent_flags::upload_mode;
    leave_empty_files_alone(params);
}

lt::add_torrent_params make_params(ws_add const& add)
{
    auto const info = ws::load_metainfo(add.metainfo);
    auto params = start_from(add.resume_data, *info);
    params.ti = info;
    params.info_hashes = info->info_hashes();
    params.trackers.clear();
    params.url_seeds.clear();
    params.http_seeds.clear();
    params.renamed_files.clear();
    params.save_path = std::string(ws::text_of(add.save_folder));
    params.storage_mode = lt::storage_mode_sparse;
    params.upload_limit = add.upload_limit > 0 ? add.upload_limit : -1;
    params.download_limit = add.download_limit > 0 ? add.download_limit : -1;
    params.max_connections = add.max_connections > 0 ? add.max_connections : -1;
    set_flags(params, (add.flags & WS_ADD_READ_ONLY) != 0, (add.flags & WS_ADD_PRIVATE) != 0);
    if ((add.flags & WS_ADD_NO_CHECK) != 0)
        params.flags |= lt::torrent_flags::no_verify_files;
    if ((add.flags & WS_ADD_SEQUENTIAL) != 0)
        params.flags |= lt::torrent_flags::sequential_download;
    if ((add.flags & WS_ADD_NO_DHT) != 0)
        params.flags |= lt::torrent_flags::disable_dht;
    set_priorities(params, add.priorities);
    set_have(params, add.have);
    return params;
}

// Registers the folders of a torrent with the disk implementation, which reads them when the torrent is added.
void register_folders(ws_session& session, ws_add const& add, lt::add_torrent_params const& params)
{
    session.cut_folders->set(params.save_path, add.slice_pieces);
    auto layout = std::make_shared<ws::span_layout>();
    if (add.folder_count == 0) {
        layout->folders.push_back({params.save_path, false, add.volume});
    } else {
        auto& pieces = layout->piece_folders;
        pieces.assign(add.piece_folders.data, add.piece_folders.data + add.piece_folders.length);
        if (add.piece_folders.length != params.ti->num_pieces()
            || *std::max_element(pieces.begin(), pieces.end()) >= add.folder_count)
            throw ws::failure("every piece must be assigned to one of the torrent's folders");
        for (auto const* folder = add.folders; folder != add.folders + add.folder_count; ++folder) {
            layout->folders.push_back({std::string(ws::text_of(folder->path)), folder->read_only != 0, folder->volume});
            session.cut_folders->set(layout->folders.back().path, folder->slice_pieces);
        }
    }
    session.span_layouts->set(params.info_hashes.get_best(), std::move(layout));
}

} // namespace

namespace ws {

void add(ws_session& session, std::uint64_t tag, lt::add_torrent_params params)
{
    if (tag == 0)
        throw failure("a torrent's tag must not be 0");
    params.userdata = lt::client_data_t(reinterpret_cast<ws_tag*>(tag));
    std::unique_lock<std::mutex> lock(session.torrents_mutex);
    session.adding.insert(tag);
    lock.unlock();
    lt::torrent_handle handle;
    std::exception_ptr problem;
    try {
        handle = session.session->add_torrent(std::move(params));
    } catch (...) {
        problem = std::current_exception();
    }
    lock.lock();
    session.adding.erase(tag);
    session.added.notify_all();
    if (problem)
        std::rethrow_exception(problem);
    session.torrents[tag] = std::move(handle);
}

lt::torrent_handle find(ws_session* session, std::uint64_t tag)
{
    std::unique_lock<std::mutex> lock(session->torrents_mutex);
    session->added.wait(lock, [&] { return session->adding.count(tag) == 0; });
    auto const found = session->torrents.find(tag);
    if (found == session->torrents.end())
        throw failure("torrent " + std::to_string(tag) + " is unknown");
    return found->second;
}

} // namespace ws

extern "C" {

int32_t ws_torrent_add(ws_session* session, ws_add const* add, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto params = make_params(*add);
        auto const hash = params.info_hashes.get_best();
        register_folders(*session, *add, params);
        ws::add(*session, add->tag, std::move(params));
        session->span_layouts->set(hash, nullptr);
        return 0;
    });
}

int32_t ws_torrent_remove(ws_session* session, uint64_t tag, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const handle = ws::find(session, tag);
        session->session->remove_torrent(handle);
        {
            std::lock_guard<std::mutex> lock(session->torrents_mutex);
            session->torrents.erase(tag);
            session->removing.emplace_back(tag, handle);
            session->last_removal = std::chrono::steady_clock::now();
        }
        return ws_wake(session, nullptr);
    });
}

} // extern "C"
