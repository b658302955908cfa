// Keeps the Merkle trees of every torrent small. See docs/internals/storage.md.
//
// libtorrent has no API for its trees, so this file is compiled without access control. It only moves a tree between
// states that libtorrent produces itself. Everything here runs on the network thread.
#include "internal.hpp"

#include <algorithm>
#include <sys/mman.h>
#include <unistd.h>

#include <libtorrent/extensions.hpp>
#include <libtorrent/hasher.hpp>
#include <libtorrent/peer_connection_handle.hpp>
#include <libtorrent/torrent.hpp>

namespace {

using merkle_tree = lt::aux::merkle_tree;
using tree_mode = merkle_tree::mode_t;
using hashes = std::vector<lt::sha256_hash>;

// The tree of a file up to 32 MiB is small enough for libtorrent to allocate.
constexpr int max_small_blocks = 2048;
constexpr std::uintptr_t huge_page_bytes = 2 << 20;
// Longer than a disk takes from a piece's last block to its hash.
constexpr std::chrono::seconds idle_timeout{60};

// A full tree is an array of layers, root first. Returns the index of the layer with this many hashes before padding.
std::size_t find_layer(int count)
{
    std::size_t width = 1;
    while (width < static_cast<std::size_t>(count))
        width *= 2;
    return width - 1;
}

int count_pieces(merkle_tree const& tree)
{
    return ((tree.m_num_blocks - 1) >> tree.m_blocks_per_piece_log) + 1;
}

lt::sha256_hash hash_pair(lt::sha256_hash const& left, lt::sha256_hash const& right)
{
    return lt::hasher256().update(left).update(right).final();
}

// Sets hashes to zero, which means unknown. Whole pages go back to the kernel, and read as zeros afterwards.
void forget_hashes(lt::sha256_hash* first, lt::sha256_hash* last)
{
    static auto const page = static_cast<std::uintptr_t>(sysconf(_SC_PAGESIZE));
    auto const begin = reinterpret_cast<std::uintptr_t>(first), end = reinterpret_cast<std::uintptr_t>(last);
    auto const pages_begin = (begin + page - 1) / page * page, pages_end = end / page * page;
    auto* const pages = reinterpret_cast<void*>(pages_begin);
    if (pages_begin >= pages_end || madvise(pages, pages_end - pages_begin, MADV_DONTNEED) != 0) {
        std::fill(first, last, lt::sha256_hash());
        return;
    }
    if (pages_end - pages_begin >= huge_page_bytes)
        madvise(pages, pages_end - pages_begin, MADV_NOHUGEPAGE);
    std::memset(reinterpret_cast<void*>(begin), 0, pages_begin - begin);
    std::memset(reinterpret_cast<void*>(pages_end), 0, end - pages_end);
}

// Returns unknown hashes that take no memory until they are written.
hashes allocate_sparse(std::size_t count)
{
    hashes nodes;
    nodes.reserve(count);
#ifdef __GLIBCXX__
    // resize would touch every page.
    nodes._M_impl._M_finish += count;
#else
    nodes.resize(count);
#endif
    forget_hashes(nodes.data(), nodes.data() + count);
    return nodes;
}

// Does what merkle_tree::allocate_full would do, in sparse memory.
void expand(merkle_tree& tree)
{
    bool const has_layer = tree.m_mode == tree_mode::piece_layer;
    if (tree.m_num_blocks <= max_small_blocks || (!has_layer && tree.m_mode != tree_mode::empty_tree))
        return;
    auto nodes = allocate_sparse(2 * find_layer(tree.m_num_blocks) + 1);
    if (has_layer) {
        lt::sha256_hash padding;
        for (int level = 0; level < tree.m_blocks_per_piece_log; ++level)
            padding = hash_pair(padding, padding);
        auto const layer = find_layer(count_pieces(tree));
        std::fill_n(&nodes[layer], layer + 1, padding);
        std::copy(tree.m_tree.begin(), tree.m_tree.end(), &nodes[layer]);
        for (auto node = layer; node-- > 0;)
            nodes[node] = hash_pair(nodes[2 * node + 1], nodes[2 * node + 2]);
    }
    nodes[0] = lt::sha256_hash(tree.m_root);
    tree.m_block_verified.resize(tree.m_num_blocks, false);
    tree.m_tree.swap(nodes);
    tree.m_mode = tree_mode::full_tree;
}

// Returns the piece hashes of a full tree; none if any is unknown. libtorrent stores only proven ones.
hashes read_piece_layer(merkle_tree const& tree)
{
    auto const* const first = tree.m_tree.data() + find_layer(count_pieces(tree));
    auto const* const last = first + count_pieces(tree);
    return std::find(first, last, lt::sha256_hash()) == last ? hashes(first, last) : hashes();
}

// Returns the piece hashes of a tree that libtorrent has reduced to its block hashes.
hashes compute_piece_layer(merkle_tree const& tree)
{
    if (count_pieces(tree) == 1)
        return {lt::sha256_hash(tree.m_root)};
    hashes layer;
    for (int first = 0; first < tree.m_num_blocks; first += tree.blocks_per_piece()) {
        hashes nodes(static_cast<std::size_t>(tree.blocks_per_piece()));
        std::copy_n(&tree.m_tree[first], std::min(tree.blocks_per_piece(), tree.m_num_blocks - first), nodes.begin());
        for (auto width = nodes.size() / 2; width > 0; width /= 2)
            for (std::size_t node = 0; node < width; ++node)
                nodes[node] = hash_pair(nodes[2 * node], nodes[2 * node + 1]);
        layer.push_back(nodes[0]);
    }
    return layer;
}

// Leaves a tree as it is after loading a .torrent.
void collapse(merkle_tree& tree, hashes piece_layer)
{
    tree.m_tree.swap(piece_layer);
    tree.m_block_verified.clear();
    tree.m_mode = tree_mode::piece_layer;
}

void forget_block_hashes(merkle_tree& tree)
{
    auto* const nodes = tree.m_tree.data();
    forget_hashes(nodes + 2 * find_layer(count_pieces(tree)) + 1, nodes + tree.m_tree.size());
    tree.m_block_verified.clear_all();
}

class torrent_trees;
using trim_queue = std::vector<std::weak_ptr<torrent_trees>>;

// Expands a torrent's trees just before libtorrent would, and trims them while any is expanded.
class torrent_trees final : public lt::torrent_plugin, public std::enable_shared_from_this<torrent_trees> {
public:
    torrent_trees(lt::torrent_handle handle, std::shared_ptr<trim_queue> queue)
        : handle_(std::move(handle)), queue_(std::move(queue))
    {
    }

    std::shared_ptr<lt::peer_plugin> new_connection(lt::peer_connection_handle const&) override
    {
        return std::make_shared<sending_peer>(shared_from_this());
    }

    // No hook precedes the check of a piece on disk, or the arrival of a magnet link's piece hashes.
    void on_state(lt::torrent_status::state_t state) override
    {
        is_checking_ = state == lt::torrent_status::checking_files;
        with_torrent([&](lt::torrent& torrent) {
            schedule_trim();
            for (auto& tree : torrent.m_merkle_trees)
                if (is_checking_ || tree.m_mode == tree_mode::empty_tree)
                    expand(tree);
        });
    }

    void on_piece_pass(lt::piece_index_t) override { schedule_trim(); }

    // Must not run inside a torrent's hook, where libtorrent may be halfway through a piece's block hashes.
    void trim()
    {
        is_scheduled_ = false;
        auto const now = std::chrono::steady_clock::now();
        for (auto file = last_block_.begin(); file != last_block_.end();)
            file = now - file->second > idle_timeout ? last_block_.erase(file) : std::next(file);
        with_torrent([&](lt::torrent& torrent) {
            for (auto const file : torrent.m_merkle_trees.range()) {
                auto& tree = torrent.m_merkle_trees[file];
                // Pieces of one block have no hashes below them.
                if (tree.m_blocks_per_piece_log == 0)
                    continue;
                if (tree.m_mode == tree_mode::block_layer)
                    collapse(tree, compute_piece_layer(tree));
                else if (tree.m_mode == tree_mode::full_tree)
                    trim_full(tree, last_block_.count(file) > 0, torrent.torrent_file().info_hashes().has_v1());
            }
        });
    }

private:
    struct sending_peer final : lt::peer_plugin {
        explicit sending_peer(std::shared_ptr<torrent_trees> owner) : trees(std::move(owner)) {}

        bool on_piece(lt::peer_request const& block, lt::span<char const>) override
        {
            trees->on_block(block.piece);
            return false;
        }

        std::shared_ptr<torrent_trees> trees;
    };

    void on_block(lt::piece_index_t piece)
    {
        with_torrent([&](lt::torrent& torrent) {
            auto const& files = torrent.torrent_file().files();
            // libtorrent has not validated the peer's message yet.
            if (piece < lt::piece_index_t(0) || piece >= files.end_piece())
                return;
            auto const file = files.file_index_at_piece(piece);
            last_block_[file] = std::chrono::steady_clock::now();
            schedule_trim();
            expand(torrent.m_merkle_trees[file]);
        });
    }

    void trim_full(merkle_tree& tree, bool is_arriving, bool has_v1)
    {
        auto layer = read_piece_layer(tree);
        bool const is_in_use = (is_checking_ || is_arriving) && tree.m_num_blocks > max_small_blocks;
        if (!layer.empty() && !is_in_use)
            return collapse(tree, std::move(layer));
        // Block hashes wait for missing piece hashes. No peer can send those during a check, so there v1 decides.
        if (!layer.empty() || (is_checking_ && has_v1))
            forget_block_hashes(tree);
        schedule_trim();
    }

    void schedule_trim()
    {
        if (!std::exchange(is_scheduled_, true))
            queue_->push_back(weak_from_this());
    }

    // Runs a step unless the torrent is gone or has no trees. If it runs out of memory, the trees are still valid.
    template <typename Step>
    void with_torrent(Step&& step)
    {
        ws::guarded(nullptr, [&] {
            auto const torrent = handle_.native_handle();
            if (torrent && !torrent->m_merkle_trees.empty()
                && torrent->m_merkle_trees.end_index() == torrent->torrent_file().files().end_file())
                step(*torrent);
            return 0;
        });
    }

    lt::torrent_handle handle_;
    std::shared_ptr<trim_queue> queue_;
    std::map<lt::file_index_t, std::chrono::steady_clock::time_point> last_block_;
    bool is_checking_ = false, is_scheduled_ = false;
};

// Trims once a second. A torrent's own tick would stop during a long check.
class tree_trimmer final : public lt::plugin {
public:
    lt::feature_flags_t implemented_features() override { return tick_feature; }

    std::shared_ptr<lt::torrent_plugin> new_torrent(lt::torrent_handle const& torrent, lt::client_data_t) override
    {
        return std::make_shared<torrent_trees>(torrent, queue_);
    }

    void on_tick() override
    {
        for (auto const& entry : std::exchange(*queue_, {}))
            if (auto const trees = entry.lock())
                trees->trim();
    }

private:
    std::shared_ptr<trim_queue> queue_ = std::make_shared<trim_queue>();
};

} // namespace

void ws::add_merkle_tree_plugin(lt::session_handle session)
{
    session.add_extension(std::make_shared<tree_trimmer>());
}
