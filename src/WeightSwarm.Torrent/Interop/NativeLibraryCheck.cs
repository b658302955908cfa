using System.Runtime.InteropServices;

namespace WeightSwarm.Torrent.Interop;

/// <summary>Checks that the native torrent library can run on this machine.</summary>
public static partial class NativeLibraryCheck
{
    private const int NotPermitted = 1, NoSuchCall = 38; // EPERM, ENOSYS

    /// <summary>Loads the library. Call this before any of its functions.</summary>
    /// <exception cref="TorrentEngineException">The library is missing or from another release, or the kernel is too
    /// old.</exception>
    public static void Run()
    {
        // Without getrandom, libtorrent fails only when it listens, as if its port were in use.
        if (GetRandom(0, 0, 0) < 0 && Marshal.GetLastPInvokeError() is NotPermitted or NoSuchCall)
            throw new TorrentEngineException(
                "WeightSwarm needs Linux 3.17 or later, for the getrandom system call, which this kernel " +
                $"({Environment.OSVersion.Version.ToString(2)}) lacks or blocks. Upgrade the kernel, which a " +
                "container shares with its host, or use a virtual machine.");
        int found;
        try
        {
            found = NativeMethods.ws_abi_version();
        }
        catch (DllNotFoundException error)
        {
            throw new TorrentEngineException(
                "libweightswarm_torrent.so or its dependency libtorrent-rasterbar 2.0 cannot be loaded. On Debian: " +
                "apt-get install libtorrent-rasterbar2.0", error);
        }
        if (found != NativeMethods.AbiVersion)
            throw new TorrentEngineException(
                $"libweightswarm_torrent.so has ABI version {found}; this program needs {NativeMethods.AbiVersion}. "
                + "Install both from the same release.");
    }

    [LibraryImport("libc", EntryPoint = "getrandom", SetLastError = true)]
    private static partial nint GetRandom(nint buffer, nuint length, uint flags);
}
