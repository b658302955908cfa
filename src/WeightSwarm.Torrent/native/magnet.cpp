// Third-party torrents: fetching the metainfo of a magnet link, and adding trackers.
#include "internal.hpp"

#include <libtorrent/add_torrent_params.hpp>
#include <libtorrent/announce_entry.hpp>
#include <libtorrent/magnet_uri.hpp>
#include <libtorrent/torrent_flags.hpp>

extern "C" {

int32_t ws_magnet_add(ws_session* session, uint64_t tag, ws_span magnet, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        auto const text = ws::text_of(magnet);
        auto params = lt::parse_magnet_uri(lt::string_view(text.data(), text.size()));
        // No file data is requested, and nothing can be created below the save path.
        params.flags = lt::torrent_flags::default_dont_download | lt::torrent_flags::duplicate_is_error
            | lt::torrent_flags::apply_ip_filter;
        params.save_path = "/dev/null";
        ws::add(*session, tag, std::move(params));
        return 0;
    });
}

int32_t ws_magnet_metainfo(ws_session* session, uint64_t tag, ws_buffer* out, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        std::string bytes;
        if (auto const info = ws::find(session, tag).torrent_file()) {
            auto const section = info->info_section();
            bytes = "d4:info" + std::string(section.data(), static_cast<std::size_t>(section.size())) + "e";
        }
        *out = ws::to_buffer(bytes.data(), bytes.size());
        return 0;
    });
}

int32_t ws_torrent_add_tracker(ws_session* session, uint64_t tag, ws_span url, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        ws::find(session, tag).add_tracker(lt::announce_entry(std::string(ws::text_of(url))));
        return 0;
    });
}

} // extern "C"
