namespace WeightSwarm.Torrent.Interop;

/// <summary>Rejects a native torrent library whose ABI version is not the one this program was built for.</summary>
internal static class NativeLibraryCheck
{
    public static void Run()
    {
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
}
