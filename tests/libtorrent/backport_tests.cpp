// Tests of deploy/engine/backports. They call libtorrent's classes, because a peer can cause most of these defects
// only by winning a race.
#include "test.hpp"

#include <libtorrent/aux_/session_settings.hpp>
#include <libtorrent/aux_/utp_socket_manager.hpp>
#include <libtorrent/aux_/utp_stream.hpp>
#include <libtorrent/file_storage.hpp>
#include <libtorrent/hash_picker.hpp>
#include <libtorrent/hasher.hpp>
#include <libtorrent/pe_crypto.hpp>
#include <libtorrent/performance_counters.hpp>
#include <libtorrent/piece_picker.hpp>
#include <libtorrent/xml_parse.hpp>

constexpr int block_bytes = 16384;

TEST(root_of_zeros_matches_no_file)
{
    lt::file_storage files;
    files.add_file("model/empty", 0);

    CHECK(files.file_index_for_root(lt::sha256_hash()) == lt::file_index_t(-1));
}

TEST(rejected_block_hashes_leave_piece_requests_alone)
{
    constexpr int pieces = 8, blocks_per_piece = 2, block_layer = 0;
    auto const root = lt::sha256_hash::max();
    lt::file_storage files;
    files.set_piece_length(blocks_per_piece * block_bytes);
    files.add_file("model/weights", pieces * files.piece_length(), {}, 0, {}, root.data());
    files.set_num_pieces(pieces);
    lt::aux::vector<lt::aux::merkle_tree, lt::file_index_t> trees;
    trees.emplace_back(pieces * blocks_per_piece, blocks_per_piece, root.data());
    lt::hash_picker picker(files, trees);
    lt::typed_bitfield<lt::piece_index_t> const available(pieces, true);
    auto const started = lt::clock_type::now();
    CHECK(picker.pick_hashes(available).count == pieces);

    picker.hashes_rejected({lt::file_index_t(0), block_layer, 0, blocks_per_piece, 0});

    bool const is_repeated = picker.pick_hashes(available).count > 0;
    // libtorrent repeats any request after this time, so a stalled machine must not fail the test.
    bool const has_expired = lt::clock_type::now() - started >= lt::seconds(3);
    CHECK(!is_repeated || has_expired);
}

TEST(unwritten_piece_is_counted_once)
{
    lt::piece_picker picker(2 * block_bytes, block_bytes);
    lt::piece_index_t const piece(0);
    picker.mark_as_writing({piece, 0}, nullptr);
    picker.piece_passed(piece);

    picker.set_piece_priority(piece, lt::dont_download);

    CHECK(picker.have_want().num_pieces == 0);
    CHECK(!picker.is_finished());
}

// A uTP stream that waits for one byte. It sends no packets.
struct pending_utp_read {
    pending_utp_read()
    {
        stream->set_impl(socket);
        stream->async_read_some(boost::asio::buffer(&buffer, 1), [this](auto error, auto) { result = error; });
    }

    // Like a session, this must remove its sockets before their manager is destroyed.
    ~pending_utp_read()
    {
        stream.reset();
        manager.remove_socket(socket->receive_id());
    }

    std::uint8_t buffer = 0;
    lt::error_code result;
    lt::io_context context;
    lt::aux::session_settings settings;
    lt::counters counters;
    lt::aux::utp_socket_manager manager{[](auto&&...) {}, {}, context, settings, counters, nullptr};
    std::unique_ptr<lt::aux::utp_stream> stream = std::make_unique<lt::aux::utp_stream>(context);
    lt::aux::utp_socket_impl* socket = manager.new_utp_socket(stream.get());
};

TEST(destroyed_utp_stream_cancels_its_read)
{
    pending_utp_read read;

    read.stream.reset();
    read.context.poll();

    CHECK(read.result == boost::asio::error::operation_aborted);
}

TEST(detached_utp_socket_leaves_buffers_alone)
{
    pending_utp_read read;
    read.socket->cancel_handlers(boost::asio::error::connection_reset, true);
    std::uint8_t const late_byte = 1;

    read.socket->incoming(&late_byte, 1, {}, lt::clock_type::now());

    CHECK(read.buffer == 0);
}

TEST(xml_tokens_lie_within_the_input)
{
    lt::string_view const input = "<?>";

    lt::xml_parse(input, [&](int, lt::string_view name, lt::string_view) { CHECK(name.size() <= input.size()); });
}

TEST(short_secret_is_hashed_with_its_leading_zeros)
{
    lt::dh_key_exchange exchange;
    lt::key_t remote_key = 2;

    // One key in 256 gives such a secret.
    do
        exchange.compute_secret(++remote_key);
    while (lt::export_key(exchange.get_secret()).front() != 0);

    CHECK(exchange.get_hash_xor_mask() == lt::hasher("req3", 4).update(lt::export_key(exchange.get_secret())).final());
}
