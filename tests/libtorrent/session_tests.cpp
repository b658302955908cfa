// Tests of deploy/engine/patches whose effect the engine's interface does not show.
#include "test.hpp"

#include <fstream>
#include <limits>
#include <thread>

#include <boost/asio/post.hpp>
#include <libtorrent/alert_types.hpp>
#include <libtorrent/bencode.hpp>
#include <libtorrent/create_torrent.hpp>
#include <libtorrent/deadline_timer.hpp>
#include <libtorrent/ip_filter.hpp>
#include <libtorrent/session.hpp>
#include <libtorrent/session_params.hpp>
#include <libtorrent/torrent_info.hpp>
#include <libtorrent/version.hpp>

constexpr int piece_bytes = 1 << 20;

// Returns settings for a session that contacts nothing by itself and, like the daemon's, maps no files.
static lt::settings_pack create_settings()
{
    using pack = lt::settings_pack;
    pack settings;
    settings.set_str(pack::listen_interfaces, "127.0.0.1:0");
    settings.set_str(pack::dht_bootstrap_nodes, "");
    for (auto const feature : {pack::enable_dht, pack::enable_lsd, pack::enable_upnp, pack::enable_natpmp})
        settings.set_bool(feature, false);
    settings.set_int(pack::mmap_file_size_cutoff, std::numeric_limits<int>::max());
    return settings;
}

// Writes a file, and returns its hybrid torrent.
static lt::add_torrent_params write_torrent(int pieces, bool has_wrong_v1_hashes = false)
{
    std::ofstream("weights") << std::string(pieces * piece_bytes, 'w');
    lt::file_storage files;
    files.add_file("weights", pieces * piece_bytes);
    lt::create_torrent torrent(files, piece_bytes);
    lt::set_piece_hashes(torrent, ".");
    if (has_wrong_v1_hashes)
        for (auto const piece : files.piece_range())
            torrent.set_hash(piece, lt::sha1_hash::max());
    std::vector<char> metainfo;
    lt::bencode(std::back_inserter(metainfo), torrent.generate());
    lt::add_torrent_params params;
    params.ti = std::make_shared<lt::torrent_info>(metainfo, lt::from_span);
    params.save_path = ".";
    params.flags = {};
    return params;
}

// The test's timeout ends the wait.
static void wait_until(std::function<bool()> const& condition)
{
    while (!condition())
        std::this_thread::sleep_for(std::chrono::milliseconds(20));
}

static std::int64_t count_bytes_read()
{
    std::string label;
    std::int64_t bytes = 0;
    std::ifstream("/proc/self/io") >> label >> bytes;
    CHECK(label == "rchar:");
    return bytes;
}

// The result is valid until the next call.
template <typename Alert>
static Alert const& wait_for_alert(lt::session& session)
{
    while (true) {
        std::vector<lt::alert*> alerts;
        session.wait_for_alert(lt::seconds(1));
        session.pop_alerts(&alerts);
        for (auto* const alert : alerts)
            if (auto const* const found = lt::alert_cast<Alert>(alert))
                return *found;
    }
}

static std::vector<lt::sha256_hash> read_stored_hashes(lt::session& session, lt::torrent_handle const& torrent)
{
    torrent.save_resume_data();
    return wait_for_alert<lt::save_resume_data_alert>(session).params.merkle_trees.front();
}

TEST(headers_are_marked_as_patched)
{
#ifndef LIBTORRENT_WEIGHTSWARM_PATCH
    throw std::runtime_error("LIBTORRENT_WEIGHTSWARM_PATCH is not defined");
#endif
}

TEST(timers_use_a_steady_clock)
{
    CHECK(lt::clock_type::is_steady);
    CHECK(lt::deadline_timer::clock_type::is_steady);
}

TEST(check_reads_each_block_once)
{
    constexpr int pieces = 8;
    auto const params = write_torrent(pieces);
    lt::session session(create_settings());
    auto const before = count_bytes_read();

    auto const torrent = session.add_torrent(params);
    wait_until([&] { return torrent.status().is_seeding; });

    CHECK((count_bytes_read() - before) / (pieces * piece_bytes) == 1);
}

TEST(checked_torrent_keeps_only_piece_hashes)
{
    // Only the larger file gets a sparse tree.
    for (int const pieces : {3, 35}) {
        auto const params = write_torrent(pieces);
        auto const layer = params.ti->piece_layer(lt::file_index_t(0));
        std::vector<lt::sha256_hash> piece_hashes;
        for (int piece = 0; piece < pieces; ++piece)
            piece_hashes.emplace_back(layer.data() + piece * lt::sha256_hash::size());
        lt::session session(create_settings());

        auto const torrent = session.add_torrent(params);
        wait_until([&] { return torrent.status().is_seeding; });

        wait_until([&] { return read_stored_hashes(session, torrent) == piece_hashes; });
    }
}

TEST(hash_conflict_is_survived_while_other_pieces_are_hashed)
{
    auto const params = write_torrent(4, true);
    CHECK(std::remove("weights") == 0);
    auto settings = create_settings();
    settings.set_int(lt::settings_pack::alert_mask, lt::alert_category::status);
    lt::session session(settings);
    auto const torrent = session.add_torrent(params);
    wait_for_alert<lt::torrent_checked_alert>(session);

    // On the network thread, so that every piece is being hashed before the first result arrives.
    boost::asio::post(session.get_context(), [&] {
        for (auto const piece : params.ti->piece_range())
            torrent.add_piece(piece, std::vector<char>(piece_bytes, 'w'));
    });
    // The pause completes after the torrent's last disk job.
    wait_for_alert<lt::torrent_paused_alert>(session);

    CHECK(torrent.status().errc == lt::errors::torrent_inconsistent_hashes);
}

TEST(dht_sends_nothing_to_a_blocked_address)
{
    lt::io_context context;
    lt::udp::socket blocked(context, {lt::make_address("127.0.0.2"), 0});
    lt::udp::socket allowed(context, {lt::make_address("127.0.0.3"), 0});
    auto settings = create_settings();
    settings.set_bool(lt::settings_pack::enable_dht, true);
    lt::session session(settings);
    lt::ip_filter filter;
    filter.add_rule(blocked.local_endpoint().address(), blocked.local_endpoint().address(), lt::ip_filter::blocked);
    session.set_ip_filter(filter);
    wait_until([&] { return session.is_dht_running(); });
    lt::entry ping;
    ping["q"] = "ping";

    session.dht_direct_request(blocked.local_endpoint(), ping);
    session.dht_direct_request(allowed.local_endpoint(), ping);
    wait_until([&] { return allowed.available() > 0; });

    CHECK(blocked.available() == 0);
}

TEST(dht_query_leaves_from_the_requested_address)
{
    lt::io_context context;
    lt::udp::socket node(context, {lt::make_address("127.0.0.4"), 0});
    auto settings = create_settings();
    settings.set_bool(lt::settings_pack::enable_dht, true);
    settings.set_str(lt::settings_pack::listen_interfaces, "127.0.0.2:0,127.0.0.3:0");
    lt::session session(settings);
    wait_until([&] { return session.is_dht_running(); });

    for (std::string const address : {"127.0.0.2", "127.0.0.3"}) {
        lt::entry ping;
        ping["q"] = "ping";
        ping["from"] = address;
        session.dht_direct_request(node.local_endpoint(), ping);
        std::string packet(1500, '\0');
        lt::udp::endpoint sender;
        node.receive_from(boost::asio::buffer(packet), sender);

        CHECK(sender.address().to_string() == address);
        CHECK(packet.find("4:from") == std::string::npos);
    }
}
