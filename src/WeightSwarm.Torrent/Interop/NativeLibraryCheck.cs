using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace WeightSwarm.Torrent.Interop;

/// <summary>Checks that the program's native libraries can run on this machine.</summary>
public static partial class NativeLibraryCheck
{
    private const int NotPermitted = 1, NoSuchCall = 38; // EPERM, ENOSYS

    /// <summary>The file of the torrent library, in the program's folder.</summary>
    public const string TorrentLibrary = "libweightswarm_torrent.so";

    /// <summary>SQLite's file, in the program's folder.</summary>
    public const string SqliteLibrary = "libe_sqlite3.so";

    private static readonly ConcurrentDictionary<string, nint> _loaded = new();

    /// <summary>Loads the torrent library. Call this before any of its functions.</summary>
    /// <exception cref="DllNotFoundException">It cannot be loaded, or is from another release.</exception>
    /// <exception cref="TorrentEngineException">The kernel is too old.</exception>
    public static void Run()
    {
        // Without getrandom, libtorrent fails only when it listens, as if its port were in use.
        if (GetRandom(0, 0, 0) < 0 && Marshal.GetLastPInvokeError() is NotPermitted or NoSuchCall)
            throw new TorrentEngineException(
                "WeightSwarm needs Linux 3.17 or later, for the getrandom system call, which this kernel " +
                $"({Environment.OSVersion.Version.ToString(2)}) lacks or blocks. Upgrade the kernel, which a " +
                "container shares with its host, or use a virtual machine.");
        // This loads the system's OpenSSL, which has its certificates and updates. If libtorrent came first, .NET would
        // get the copy that the archive has for systems without OpenSSL 3.
        _ = SHA256.HashData([]);
        Load(TorrentLibrary);
        var found = NativeMethods.ws_abi_version();
        if (found != NativeMethods.AbiVersion)
            throw new DllNotFoundException(
                $"{TorrentLibrary} has ABI version {found}; this program needs {NativeMethods.AbiVersion}. "
                + "Install both from the same release.");
    }

    /// <summary>Loads a library from the program's folder. An upgrade may remove the file afterwards.</summary>
    /// <exception cref="DllNotFoundException">It cannot be loaded; the message has the cause and a remedy.</exception>
    public static void Load(string file) => _loaded.GetOrAdd(file, LoadFile, AppContext.BaseDirectory);

    internal static nint LoadFile(string file, string folder)
    {
        var path = Path.Combine(folder, file);
        if (!File.Exists(path))
            throw new DllNotFoundException(
                $"{path} is missing: the program needs the libraries that came with it. Keep the archive's files in " +
                "one folder, and put a symbolic link to the program on your PATH instead of a copy");
        try
        {
            // Under the JIT compiler, the first failure in a process loses the dynamic linker's message.
            return NativeLibrary.TryLoad(path, out var library) ? library : NativeLibrary.Load(path);
        }
        catch (Exception error) when (error is DllNotFoundException or BadImageFormatException)
        {
            // The dynamic linker's own message follows .NET's general advice.
            var cause = error.Message.TrimEnd().Split('\n')[^1];
            throw new DllNotFoundException(
                $"cannot load {file}: {cause}. Install the whole package or archive for this kind of machine again; " +
                "it needs glibc 2.28 or later. A build from source runs only on the system that built it", error);
        }
    }

    [LibraryImport("libc", EntryPoint = "getrandom", SetLastError = true)]
    private static partial nint GetRandom(nint buffer, nuint length, uint flags);
}
