using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using static WeightSwarm.Torrent.Interop.NativeCallResults;

namespace WeightSwarm.Torrent.Interop;

/// <summary>Wraps the native libtorrent session, exposing spans, strings and exceptions, not pointers.</summary>
internal sealed unsafe class NativeTorrentSession : IDisposable
{
    private readonly LibtorrentSessionHandle _handle;
    private GCHandle<Action<string, IPEndPoint>> _onUnknownTorrent;

    private NativeTorrentSession(LibtorrentSessionHandle handle) => _handle = handle;

    public static NativeTorrentSession Create(string settings, ReadOnlySpan<byte> savedState, bool plainPeers)
    {
        NativeLibraryCheck.Run();
        var bytes = Encoding.UTF8.GetBytes(settings);
        fixed (byte* text = bytes)
        fixed (byte* state = savedState)
        {
            NativeError error;
            nint session;
            var result = NativeMethods.ws_session_create(
                new NativeSpan(text, bytes.Length), new NativeSpan(state, savedState.Length), plainPeers ? 1 : 0,
                &session, &error);
            Check(result, &error, "start the torrent engine");
            return new NativeTorrentSession(new LibtorrentSessionHandle(session));
        }
    }

    public void Dispose()
    {
        _handle.Dispose();
        // The session outlives this call if another one is still using the handle, so the GC handle is never freed.
        if (_onUnknownTorrent.IsAllocated) _onUnknownTorrent.Target = static (_, _) => { };
    }

    /// <summary>
    /// Sets the handler called when a peer asks for a torrent that is not in the session. It gets the info-hash as 40
    /// hex digits, and may add the torrent without checking its files. It runs on libtorrent's network thread, so it
    /// must not throw or wait for a thread that uses the session. Call at most once.
    /// </summary>
    public void HandleUnknownTorrents(Action<string, IPEndPoint> handler)
    {
        _onUnknownTorrent = new GCHandle<Action<string, IPEndPoint>>(handler);
        NativeError error;
        var result = NativeMethods.ws_session_on_unknown_torrent(
            _handle, &OnUnknownTorrent, GCHandle<Action<string, IPEndPoint>>.ToIntPtr(_onUnknownTorrent), &error);
        Check(result, &error, "enable on-demand loading of torrents");
    }

    /// <summary>
    /// Returns a wrapper for the torrent with this caller-chosen id, which need not be in the session yet.
    /// </summary>
    public NativeTorrent GetTorrent(ulong tag) => new(_handle, tag);

    /// <summary>Adds a torrent from a magnet link to fetch only its metadata.</summary>
    public NativeTorrent AddMagnet(ulong tag, string magnet)
    {
        using var pins = new PinnedMemoryScope();
        NativeError error;
        var result = NativeMethods.ws_magnet_add(_handle, tag, pins.Pin(magnet), &error);
        Check(result, &error, $"add the magnet link {magnet}");
        return GetTorrent(tag);
    }

    public void Apply(string settings)
    {
        using var pins = new PinnedMemoryScope();
        NativeError error;
        var result = NativeMethods.ws_session_apply(_handle, pins.Pin(settings), &error);
        Check(result, &error, "apply the torrent engine's settings");
    }

    public byte[] SaveState()
    {
        NativeError error;
        NativeBuffer state;
        Check(NativeMethods.ws_session_save_state(_handle, &state, &error), &error, "save the torrent engine's state");
        return CopyAndFree(&state);
    }

    /// <summary>
    /// Sends outgoing TCP through <paramref name="device"/>, and disconnects and forgets all peers. An empty device
    /// blocks outgoing TCP instead. Connections to 127.0.0.0/8 always come from <paramref name="loopback"/>. The first
    /// call must precede adding any torrent.
    /// </summary>
    public void Bind(string device, IPAddress loopback)
    {
        using var pins = new PinnedMemoryScope();
        NativeError error;
        var result = NativeMethods.ws_session_bind(_handle, pins.Pin(device), pins.Pin($"{loopback}"), &error);
        Check(result, &error, $"bind to the interface '{device}'");
    }

    public void ListenAgain()
    {
        NativeError error;
        Check(NativeMethods.ws_session_listen_again(_handle, &error), &error, "listen on this machine's addresses");
    }

    public void Pause()
    {
        NativeError error;
        Check(NativeMethods.ws_session_pause(_handle, &error), &error, "pause the torrent engine");
    }

    public void Resume()
    {
        NativeError error;
        Check(NativeMethods.ws_session_resume(_handle, &error), &error, "resume the torrent engine");
    }

    /// <summary>Waits indefinitely for alerts. Returns false if woken without any.</summary>
    public bool WaitForAlerts()
    {
        NativeError error;
        return Check(NativeMethods.ws_wait_alerts(_handle, -1, &error), &error, "wait for libtorrent's alerts") > 0;
    }

    /// <summary>Returns the pending alerts, which are valid until the next call.</summary>
    public ReadOnlySpan<NativeAlert> PopAlerts()
    {
        NativeError error;
        NativeAlert* alerts;
        var count = Check(NativeMethods.ws_pop_alerts(_handle, &alerts, &error), &error, "read libtorrent's alerts");
        return new ReadOnlySpan<NativeAlert>(alerts, count);
    }

    public void Wake()
    {
        NativeError error;
        Check(NativeMethods.ws_wake(_handle, &error), &error, "interrupt the wait for libtorrent's alerts");
    }

    public ulong[] GetStalledVolumes(int ms)
    {
        NativeError error;
        NativeBuffer volumes;
        Check(NativeMethods.ws_stalled_volumes(_handle, ms, &volumes, &error), &error, "list the stalled volumes");
        return MemoryMarshal.Cast<byte, ulong>(CopyAndFree(&volumes)).ToArray();
    }

    public static string[] GetCounterNames()
    {
        NativeError error;
        NativeBuffer names;
        Check(NativeMethods.ws_counter_names(&names, &error), &error, "list the torrent engine's counters");
        return Encoding.UTF8.GetString(CopyAndFree(&names)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    public void PostCounters()
    {
        NativeError error;
        Check(NativeMethods.ws_post_counters(_handle, &error), &error, "read the torrent engine's counters");
    }

    public int[] MapPort(int port)
    {
        Span<int> mappings = stackalloc int[64];
        fixed (int* buffer = mappings)
        {
            NativeError error;
            var result = NativeMethods.ws_map_port(_handle, port, buffer, mappings.Length, &error);
            var count = Check(result, &error, $"map port {port}");
            return [.. mappings[..Math.Min(count, mappings.Length)].ToArray().Where(mapping => mapping >= 0)];
        }
    }

    public void UnmapPort(int mapping)
    {
        NativeError error;
        Check(NativeMethods.ws_unmap_port(_handle, mapping, &error), &error, "remove a port mapping");
    }

    public void DhtAddNode(IPEndPoint node)
    {
        NativeError error;
        var endpoint = NativeEndpoint.FromEndPoint(node);
        Check(NativeMethods.ws_dht_add_node(_handle, &endpoint, &error), &error, $"add the DHT node {node}");
    }

    public void DhtAnnounce(ReadOnlySpan<byte> key, int port, bool isSeed = false)
    {
        fixed (byte* bytes = key)
        {
            NativeError error;
            var result = NativeMethods.ws_dht_announce(_handle, bytes, port, isSeed ? 1 : 0, &error);
            Check(result, &error, "announce in the DHT");
        }
    }

    public void DhtGetPeers(ReadOnlySpan<byte> key)
    {
        fixed (byte* bytes = key)
        {
            NativeError error;
            Check(NativeMethods.ws_dht_get_peers(_handle, bytes, &error), &error, "look up peers in the DHT");
        }
    }

    [UnmanagedCallersOnly]
    private static void OnUnknownTorrent(nint context, byte* infoHash, NativeEndpoint* peer) =>
        GCHandle<Action<string, IPEndPoint>>.FromIntPtr(context).Target(
            Convert.ToHexStringLower(new ReadOnlySpan<byte>(infoHash, 20)), peer->ToEndPoint());
}
