using System.Runtime.InteropServices;

namespace WeightSwarm.Torrent.Interop;

/// <summary>
/// A handle to a native session. Calls in progress keep it alive; destroying it waits for libtorrent's threads.
/// </summary>
internal sealed class LibtorrentSessionHandle : SafeHandle
{
    public LibtorrentSessionHandle(nint session) : base(0, ownsHandle: true) => SetHandle(session);

    public override bool IsInvalid => handle == 0;

    protected override bool ReleaseHandle()
    {
        NativeMethods.ws_session_destroy(handle);
        return true;
    }
}
