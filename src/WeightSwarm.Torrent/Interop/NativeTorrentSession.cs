using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using static WeightSwarm.Torrent.Interop.NativeCallResults;
using static WeightSwarm.Torrent.Interop.NativeMethods;

namespace WeightSwarm.Torrent.Interop;

/// <summary>Wraps the native libtorrent session, exposing spans, strings and exceptions, not pointers.</summary>
internal sealed unsafe class NativeTorrentSession : IDisposable
{
    private readonly LibtorrentSessionHandle _handle;
    private GCHandle<Handlers> _onUnknownTorrent;

    private NativeTorrentSession(LibtorrentSessionHandle handle) => _handle = handle;

    public static NativeTorrentSession Create(string settings, ReadOnlyMemory<byte> savedState, bool plainPeers)
    {
        NativeLibraryCheck.Run();
        using var pins = new PinnedMemoryScope();
        var result = ws_session_create(
            pins.Pin(settings), pins.Pin(savedState), plainPeers ? 1 : 0, out var session, out var error);
        Check(result, error, "start the torrent engine");
        return new NativeTorrentSession(new LibtorrentSessionHandle(session));
    }

    public void Dispose()
    {
        _handle.Dispose();
        // The session outlives this call if another one is still using the handle, so the GC handle is never freed.
        if (_onUnknownTorrent.IsAllocated) _onUnknownTorrent.Target = new(static (_, _) => { }, static _ => null);
    }

    /// <summary>
    /// Sets the handler called when a peer asks for a torrent that is not in the session. It gets the info-hash as 40
    /// hex digits, and may add the torrent without checking its files. It runs on libtorrent's network thread, so it
    /// must not throw or wait for a thread that uses the session. Call at most once.
    /// </summary>
    /// <param name="handler">Also gets the peer's address.</param>
    /// <param name="resolve">Maps the obfuscated hash in an encrypted handshake to an info-hash, or to null.</param>
    public void HandleUnknownTorrents(Action<string, IPEndPoint> handler, Func<ReadOnlySpan<byte>, string?> resolve)
    {
        _onUnknownTorrent = new GCHandle<Handlers>(new Handlers(handler, resolve));
        var result = ws_session_on_unknown_torrent(
            _handle, &OnUnknownTorrent, &ResolveHash, GCHandle<Handlers>.ToIntPtr(_onUnknownTorrent), out var error);
        Check(result, error, "enable on-demand loading of torrents");
    }

    /// <summary>
    /// Returns a wrapper for the torrent with this caller-chosen id, which need not be in the session yet.
    /// </summary>
    public NativeTorrent GetTorrent(ulong tag) => new(_handle, tag);

    /// <summary>Adds a torrent from a magnet link to fetch only its metadata.</summary>
    public NativeTorrent AddMagnet(ulong tag, string magnet)
    {
        using var pins = new PinnedMemoryScope();
        Check(ws_magnet_add(_handle, tag, pins.Pin(magnet), out var error), error, $"add the magnet link {magnet}");
        return GetTorrent(tag);
    }

    public void Apply(string settings)
    {
        using var pins = new PinnedMemoryScope();
        var result = ws_session_apply(_handle, pins.Pin(settings), out var error);
        Check(result, error, "apply the torrent engine's settings");
    }

    public byte[] SaveState()
    {
        Check(ws_session_save_state(_handle, out var state, out var error), error, "save the torrent engine's state");
        return CopyAndFree(state);
    }

    /// <summary>
    /// Sends outgoing TCP through <paramref name="device"/>, and disconnects and forgets all peers. An empty device
    /// blocks outgoing TCP instead. Connections to 127.0.0.0/8 always come from <paramref name="loopback"/>. The first
    /// call must precede adding any torrent.
    /// </summary>
    public void Bind(string device, IPAddress loopback)
    {
        using var pins = new PinnedMemoryScope();
        var result = ws_session_bind(_handle, pins.Pin(device), pins.Pin($"{loopback}"), out var error);
        Check(result, error, $"bind to the interface '{device}'");
    }

    public void SetMembers(IEnumerable<AddressRange> ranges)
    {
        using var pins = new PinnedMemoryScope();
        var text = string.Join('\n', ranges.Select(range => $"{range.First} {range.Last}"));
        Check(ws_session_set_members(_handle, pins.Pin(text), out var error), error, "set the members' addresses");
    }

    public void Block(IEnumerable<IPNetwork> networks)
    {
        using var pins = new PinnedMemoryScope();
        var text = string.Join('\n', networks.Select(network => $"{network.BaseAddress} {GetLast(network)}"));
        Check(ws_session_block(_handle, pins.Pin(text), out var error), error, "block addresses");

        static IPAddress GetLast(IPNetwork network)
        {
            var bytes = network.BaseAddress.GetAddressBytes();
            for (var bit = network.PrefixLength; bit < 8 * bytes.Length; bit++)
                bytes[bit / 8] |= (byte)(0x80 >> bit % 8);
            return new IPAddress(bytes);
        }
    }

    public void LimitOutsiders(int? rate) =>
        Check(ws_session_limit_outsiders(_handle, rate ?? -1, out var error), error, "limit the upload to outsiders");

    public UploadedPayload GetUploaded()
    {
        var result = ws_session_uploaded(_handle, out var members, out var outsiders, out var error);
        Check(result, error, "read the torrent engine's upload");
        return new UploadedPayload(members, outsiders);
    }

    public void ListenAgain() =>
        Check(ws_session_listen_again(_handle, out var error), error, "listen on this machine's addresses");

    public void Pause() => Check(ws_session_pause(_handle, out var error), error, "pause the torrent engine");

    public void Resume() => Check(ws_session_resume(_handle, out var error), error, "resume the torrent engine");

    /// <summary>Waits indefinitely for alerts. Returns false if woken without any.</summary>
    public bool WaitForAlerts() =>
        Check(ws_wait_alerts(_handle, -1, out var error), error, "wait for libtorrent's alerts") > 0;

    /// <summary>Returns the pending alerts, which are valid until the next call.</summary>
    public ReadOnlySpan<NativeAlert> PopAlerts()
    {
        var count = Check(ws_pop_alerts(_handle, out var alerts, out var error), error, "read libtorrent's alerts");
        return new ReadOnlySpan<NativeAlert>(alerts, count);
    }

    public void Wake() => Check(ws_wake(_handle, out var error), error, "interrupt the wait for libtorrent's alerts");

    public ulong[] GetStalledVolumes(int ms)
    {
        Check(ws_stalled_volumes(_handle, ms, out var volumes, out var error), error, "list the stalled volumes");
        return MemoryMarshal.Cast<byte, ulong>(CopyAndFree(volumes)).ToArray();
    }

    public static string[] GetCounterNames()
    {
        NativeLibraryCheck.Run();
        Check(ws_counter_names(out var names, out var error), error, "list the torrent engine's counters");
        return Encoding.UTF8.GetString(CopyAndFree(names)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    public static bool IsLibtorrentPatched()
    {
        NativeLibraryCheck.Run();
        return ws_libtorrent_is_patched() != 0;
    }

    public void PostCounters() =>
        Check(ws_post_counters(_handle, out var error), error, "read the torrent engine's counters");

    public int[] MapPort(int port)
    {
        Span<int> mappings = stackalloc int[64];
        var result = ws_map_port(_handle, port, mappings, mappings.Length, out var error);
        var count = Check(result, error, $"map port {port}");
        return [.. mappings[..Math.Min(count, mappings.Length)].ToArray().Where(mapping => mapping >= 0)];
    }

    public void UnmapPort(int mapping) =>
        Check(ws_unmap_port(_handle, mapping, out var error), error, "remove a port mapping");

    public void DhtAddNode(IPEndPoint node)
    {
        var endpoint = NativeEndpoint.FromEndPoint(node);
        Check(ws_dht_add_node(_handle, endpoint, out var error), error, $"add the DHT node {node}");
    }

    public void DhtAnnounce(ReadOnlySpan<byte> key, int port) =>
        Check(ws_dht_announce(_handle, key, port, out var error), error, "announce in the DHT");

    public void DhtGetPeers(ReadOnlySpan<byte> key) =>
        Check(ws_dht_get_peers(_handle, key, out var error), error, "look up peers in the DHT");

    public IPEndPoint[] ListDhtNodes()
    {
        Check(ws_dht_nodes(_handle, out var buffer, out var error), error, "list the DHT nodes");
        return NativeEndpoint.ReadAll(CopyAndFree(buffer));
    }

    public void DhtQuery(long id, IPEndPoint node, ReadOnlyMemory<byte> query, IPAddress? from)
    {
        using var pins = new PinnedMemoryScope();
        var endpoint = NativeEndpoint.FromEndPoint(node);
        var result = ws_dht_query(_handle, id, endpoint, pins.Pin(query), pins.Pin($"{from}"), out var error);
        Check(result, error, $"query the DHT node {node}");
    }

    public void DhtProbeAddress() => Check(ws_dht_probe_address(_handle, out var error), error, "ping DHT nodes");

    [UnmanagedCallersOnly]
    private static void OnUnknownTorrent(nint context, byte* infoHash, NativeEndpoint* peer) =>
        GCHandle<Handlers>.FromIntPtr(context).Target.Load(
            Convert.ToHexStringLower(new ReadOnlySpan<byte>(infoHash, 20)), peer->ToEndPoint());

    [UnmanagedCallersOnly]
    private static int ResolveHash(nint context, byte* hash)
    {
        var bytes = new Span<byte>(hash, 20);
        if (GCHandle<Handlers>.FromIntPtr(context).Target.Resolve(bytes) is not { } infoHash) return 0;
        Convert.FromHexString(infoHash).CopyTo(bytes);
        return 1;
    }

    private sealed record Handlers(Action<string, IPEndPoint> Load, Func<ReadOnlySpan<byte>, string?> Resolve);
}
