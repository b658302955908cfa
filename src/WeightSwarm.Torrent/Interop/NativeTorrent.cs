using System.Net;
using System.Runtime.InteropServices;
using static WeightSwarm.Torrent.Interop.NativeCallResults;
using static WeightSwarm.Torrent.Interop.NativeMethods;

namespace WeightSwarm.Torrent.Interop;

/// <summary>One torrent of a native libtorrent session, identified by the numeric tag that its alerts carry.</summary>
internal sealed unsafe class NativeTorrent(LibtorrentSessionHandle session, ulong tag)
{
    public ulong Tag => tag;

    public void Add(TorrentSpec spec, ReadOnlySpan<byte> have, bool checksFiles)
    {
        using var pins = new PinnedMemoryScope();
        var folders = spec.Folders.Select(each => new NativeSaveFolder
        {
            Path = pins.Pin(each.Path),
            SlicePieces = each.SlicePieces,
            ReadOnly = each.ReadOnly ? 1 : 0,
            Volume = each.Volume,
        }).ToArray();
        fixed (NativeSaveFolder* allFolders = folders)
        fixed (byte* pieces = have)
        {
            var add = new NativeAddTorrentParams
            {
                Tag = tag,
                Metainfo = pins.Pin(spec.Metainfo),
                SaveFolder = pins.Pin(spec.SaveFolder),
                Priorities = pins.Pin(spec.PiecePriorities),
                Have = new NativeSpan(pieces, have.Length),
                Flags = (spec.ReadOnly ? NativeAddTorrentParams.ReadOnly : 0)
                    | (spec.Private ? NativeAddTorrentParams.Private : 0)
                    | (spec.Sequential ? NativeAddTorrentParams.Sequential : 0)
                    | (spec.SkipsDht ? NativeAddTorrentParams.NoDht : 0)
                    | (checksFiles ? 0 : NativeAddTorrentParams.NoCheck),
                SlicePieces = spec.SlicePieces,
                FolderCount = folders.Length,
                Folders = allFolders,
                PieceFolders = pins.Pin(spec.PieceFolders),
                Volume = spec.Volume,
            };
            Check(ws_torrent_add(session, add, out var error), error, $"add a torrent in {spec.SaveFolder}");
        }
        foreach (var tracker in spec.Trackers) AddTracker(tracker);
    }

    /// <summary>Adds a torrent that has only a 20-byte info-hash.</summary>
    public void AddPlaceholder(ReadOnlyMemory<byte> infoHash)
    {
        using var pins = new PinnedMemoryScope();
        var result = ws_placeholder_add(session, tag, pins.Pin(infoHash), out var error);
        Check(result, error, "add a torrent by its info-hash only");
    }

    public void Remove() => Check(ws_torrent_remove(session, tag, out var error), error, "remove a torrent");

    public NativeTorrentStatus GetStatus()
    {
        Check(ws_torrent_status(session, tag, out var status, out var error), error, "read a torrent's status");
        return status;
    }

    public bool[] GetHave(int pieces)
    {
        var bytes = new byte[pieces];
        Check(ws_torrent_have(session, tag, bytes, pieces, out var error), error, "read a torrent's pieces");
        return Array.ConvertAll(bytes, static piece => piece != 0);
    }

    public void SetPriorities(byte[] priorities)
    {
        using var pins = new PinnedMemoryScope();
        var result = ws_torrent_set_priorities(session, tag, pins.Pin(priorities), out var error);
        Check(result, error, "set piece priorities");
    }

    public byte[] GetPriorities(int pieces)
    {
        var priorities = new byte[pieces];
        Check(ws_torrent_priorities(session, tag, priorities, pieces, out var error), error, "read piece priorities");
        return priorities;
    }

    public void Connect(IPEndPoint peer)
    {
        var endpoint = NativeEndpoint.FromEndPoint(peer);
        Check(ws_torrent_connect(session, tag, endpoint, out var error), error, $"connect to {peer}");
    }

    public void Announce() => Check(ws_torrent_announce(session, tag, out var error), error, "announce a torrent");

    public NativePeer[] GetPeers()
    {
        Check(ws_torrent_peers(session, tag, out var peers, out var error), error, "list a torrent's peers");
        return MemoryMarshal.Cast<byte, NativePeer>(CopyAndFree(peers)).ToArray();
    }

    public void AddWebSeed(string url)
    {
        using var pins = new PinnedMemoryScope();
        Check(ws_torrent_add_web_seed(session, tag, pins.Pin(url), out var error), error, $"add the web seed {url}");
    }

    private void AddTracker(string url)
    {
        using var pins = new PinnedMemoryScope();
        Check(ws_torrent_add_tracker(session, tag, pins.Pin(url), out var error), error, $"add the tracker {url}");
    }

    /// <summary>Returns the .torrent of a magnet link; empty until a peer has sent it.</summary>
    public byte[] GetMetainfo()
    {
        Check(ws_magnet_metainfo(session, tag, out var metainfo, out var error), error, "read a torrent's metainfo");
        return CopyAndFree(metainfo);
    }

    public void RemoveWebSeed(string url)
    {
        using var pins = new PinnedMemoryScope();
        var result = ws_torrent_remove_web_seed(session, tag, pins.Pin(url), out var error);
        Check(result, error, $"remove the web seed {url}");
    }

    public void Stop() => Check(ws_torrent_stop(session, tag, out var error), error, "stop a torrent");

    public void Flush() => Check(ws_torrent_flush(session, tag, out var error), error, "flush a torrent");
}
