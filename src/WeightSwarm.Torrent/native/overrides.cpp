// Replaces functions that libtorrent calls, where no setting or plugin can correct it. See
// docs/internals/libtorrent.md.
#include "internal.hpp"
#include "save_folders.hpp"

#include <ctime>
#include <random>

#include <dlfcn.h>
#include <link.h>
#include <pthread.h>
#include <sys/mman.h>
#include <unistd.h>

#include <libtorrent/aux_/session_interface.hpp>
#include <libtorrent/version.hpp>

namespace {

// libtorrent's timers use the wall clock, so setting it back would stop them all for that long. The boot clock is never
// set, and also counts sleep. The offset keeps time zero, which libtorrent uses for "never", in the distant past.
std::chrono::system_clock::time_point read_boot_clock() noexcept
{
    using namespace std::chrono;
    timespec now{};
    clock_gettime(CLOCK_BOOTTIME, &now);
    return system_clock::time_point(hours(365 * 24) + seconds(now.tv_sec) + nanoseconds(now.tv_nsec));
}

// Before glibc 2.30, std::condition_variable takes its deadline from system_clock, which is now the boot clock. The
// kernel would find it decades in the past, and idle disk threads would spin. Asio's deadlines are on the monotonic
// clock, which is at least a year behind, and stay as they are.
int wait_until_boot_time(pthread_cond_t* condition, pthread_mutex_t* mutex, timespec const* deadline)
{
    using namespace std::chrono;
    auto const left = seconds(deadline->tv_sec) + nanoseconds(deadline->tv_nsec) - read_boot_clock().time_since_epoch();
    if (left < -hours(24))
        return pthread_cond_timedwait(condition, mutex, deadline);
    auto const end = system_clock::now().time_since_epoch() + left;
    timespec const wall{duration_cast<seconds>(end).count(), duration_cast<nanoseconds>(end % seconds(1)).count()};
    return pthread_cond_timedwait(condition, mutex, &wall);
}

// Peers name files by their Merkle root. Padding, empty files and v1 files have no tree, but libtorrent before 2.0.14
// finds them under a root of zeros and then uses the missing tree. They get a root that no peer can know.
lt::sha256_hash get_file_root(lt::file_storage const* files, lt::file_index_t file)
{
    static auto const secret = [] {
        std::random_device random;
        lt::sha256_hash hash;
        for (auto& byte : hash)
            byte = static_cast<std::uint8_t>(random());
        return hash;
    }();
    auto const* root = files->root_ptr(file);
    return root == nullptr ? secret : lt::sha256_hash(root);
}

// Each session has its own network thread.
thread_local ws::encrypted_fallback thread_fallback;
lt::torrent const* (*find_loaded_torrent)(void*, lt::sha1_hash const&, lt::sha1_hash const&);

lt::torrent const* find_encrypted_torrent(void* session, lt::sha1_hash const& hash, lt::sha1_hash const& mask)
{
    auto const* found = find_loaded_torrent(session, hash, mask);
    return found == nullptr && thread_fallback ? thread_fallback(hash ^ mask) : found;
}

// Writes to the global offset table or a vtable. A page that the loader made read-only is read-only again afterwards.
void write_slot(Dl_info const& library, Elf64_Addr offset, void* function)
{
    auto* const base = static_cast<char*>(library.dli_fbase);
    auto const size = static_cast<Elf64_Addr>(getpagesize()), page = offset / size * size;
    if (mprotect(base + page, size, PROT_READ | PROT_WRITE) != 0)
        throw std::system_error(errno, std::generic_category(), "cannot override a function of libtorrent");
    std::memcpy(base + offset, &function, sizeof function);
    auto const* header = reinterpret_cast<Elf64_Ehdr const*>(base);
    for (auto& segment : lt::span<Elf64_Phdr>(reinterpret_cast<Elf64_Phdr*>(base + header->e_phoff), header->e_phnum)) {
        if (segment.p_type == PT_GNU_RELRO && page + size <= segment.p_vaddr + segment.p_memsz)
            mprotect(base + page, size, PROT_READ);
    }
}

// Redirects libtorrent's calls to a symbol, and nobody else's. Exporting the symbol from this library would have no
// effect in a process that has already loaded libstdc++. Returns false if libtorrent does not call the symbol through
// the dynamic linker.
bool redirect(std::string_view symbol, void* function)
{
    Dl_info library{};
    void* map = nullptr;
    if (dladdr1(lt::version(), &library, &map, RTLD_DL_LINKMAP) == 0)
        throw ws::failure("cannot find libtorrent among the loaded libraries");
    std::map<Elf64_Sxword, Elf64_Addr> dynamic;
    for (auto const* entry = static_cast<link_map*>(map)->l_ld; entry->d_tag != DT_NULL; ++entry)
        dynamic[entry->d_tag] = entry->d_un.d_ptr;
    auto const* symbols = reinterpret_cast<Elf64_Sym const*>(dynamic[DT_SYMTAB]);
    auto const* names = reinterpret_cast<char const*>(dynamic[DT_STRTAB]);
    bool is_found = false;
    for (auto const& [table, bytes] : {std::pair{DT_JMPREL, DT_PLTRELSZ}, {DT_RELA, DT_RELASZ}}) {
        auto const* relocations = reinterpret_cast<Elf64_Rela const*>(dynamic[table]);
        for (std::size_t i = 0; i < dynamic[bytes] / sizeof(Elf64_Rela); ++i) {
            if (symbol != names + symbols[ELF64_R_SYM(relocations[i].r_info)].st_name)
                continue;
            write_slot(library, relocations[i].r_offset, function);
            is_found = true;
        }
    }
    return is_found;
}

// The vtable's layout is known only for the version whose headers were compiled.
bool has_known_vtable() { return std::string_view(lt::version()) == LIBTORRENT_VERSION; }

// Written once, by install_overrides. One line for each.
std::string missing_overrides;

} // namespace

void ws::set_encrypted_fallback(lt::session_handle const& session, encrypted_fallback fallback)
{
    thread_fallback = std::move(fallback);
    static std::once_flag once;
    std::call_once(once, [&] {
        if (!has_known_vtable())
            return;
        // A pointer to a virtual function starts with its byte offset in the vtable, plus one on x86.
        auto const member = &lt::aux::session_interface::find_encrypted_torrent;
        std::size_t offset;
        std::memcpy(&offset, &member, sizeof offset);
        // session_interface is the session's first base class.
        auto* const slot = *reinterpret_cast<void***>(session.native_handle().get()) + offset / sizeof(void*);
        Dl_info library{};
        if (dladdr(slot, &library) == 0)
            return;
        find_loaded_torrent = reinterpret_cast<decltype(find_loaded_torrent)>(*slot);
        write_slot(library, reinterpret_cast<char*>(slot) - static_cast<char*>(library.dli_fbase),
            reinterpret_cast<void*>(&find_encrypted_torrent));
    });
}

void ws::install_overrides()
{
    static std::once_flag once;
    std::call_once(once, [] {
        // std::chrono::system_clock::now()
        if (!redirect("_ZNSt6chrono3_V212system_clock3nowEv", reinterpret_cast<void*>(&read_boot_clock)))
            missing_overrides += "system_clock::now, so setting the clock back stops transfers\n";
        else // A libtorrent that was built for a newer glibc does not call this.
            redirect("pthread_cond_timedwait", reinterpret_cast<void*>(&wait_until_boot_time));
        if (!redirect("mkdir", reinterpret_cast<void*>(&make_unprotected_folder)))
            missing_overrides += "mkdir, so a fetch may write into an empty mount point\n";
        // lt::file_storage::root(file_index_t) const
        auto const* root = "_ZNK10libtorrent12file_storage4rootENS_3aux14strong_typedefIiNS1_14file_index_tagEvEE";
        if (LIBTORRENT_VERSION_NUM < 20014 && !redirect(root, reinterpret_cast<void*>(&get_file_root)))
            missing_overrides += "file_storage::root, so any peer can crash the daemon\n";
        if (!has_known_vtable())
            missing_overrides += "find_encrypted_torrent, so idle models refuse encrypted connections\n";
    });
}

extern "C" int32_t ws_missing_overrides(ws_buffer* out, ws_error* error) noexcept
{
    return ws::guarded(error, [&] {
        ws::install_overrides();
        *out = ws::to_buffer(missing_overrides.data(), missing_overrides.size());
        return 0;
    });
}
