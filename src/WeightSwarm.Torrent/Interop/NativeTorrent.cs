using System.Net;
using System.Runtime.InteropServices;
using static WeightSwarm.Torrent.Interop.NativeCallResults;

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
            NativeError error;
            var add = new NativeAddTorrentParams
            {
                Tag = tag,
                Metainfo = pins.Pin(spec.Metainfo),
                SaveFolder = pins.Pin(spec.SaveFolder),
                Priorities = pins.Pin(spec.PiecePriorities),
                Have = new NativeSpan(pieces, have.Length),
                Flags = (spec.ReadOnly ? NativeAddTorrentParams.ReadOnly : 0)
                    | (spec.Private ? NativeAddTorrentParams.Private : 0)
                    | (checksFiles ? 0 : NativeAddTorrentParams.NoCheck),
                SlicePieces = spec.SlicePieces,
                FolderCount = folders.Length,
                Folders = allFolders,
                PieceFolders = pins.Pin(spec.PieceFolders),
                Volume = spec.Volume,
            };
            Check(NativeMethods.ws_torrent_add(session, &add, &error), &error, $"add a torrent in {spec.SaveFolder}");
        }
        foreach (var tracker in spec.Trackers) AddTracker(tracker);
    }

    /// <summary>Adds a torrent that has only its info-hashes. <paramref name="v2"/> may be empty.</summary>
    public void AddPlaceholder(ReadOnlyMemory<byte> v1, ReadOnlyMemory<byte> v2)
    {
        using var pins = new PinnedMemoryScope();
        NativeError error;
        var result = NativeMethods.ws_placeholder_add(session, tag, pins.Pin(v1), pins.Pin(v2), &error);
        Check(result, &error, "add a torrent by its info-hash only");
    }

    public void Remove()
    {
        NativeError error;
        Check(NativeMethods.ws_torrent_remove(session, tag, &error), &error, "remove a torrent");
    }

    public NativeTorrentStatus GetStatus()
    {
        NativeError error;
        NativeTorrentStatus status;
        Check(NativeMethods.ws_torrent_status(session, tag, &status, &error), &error, "read a torrent's status");
        return status;
    }

    public bool[] GetHave(int pieces)
    {
        var bytes = new byte[pieces];
        fixed (byte* buffer = bytes)
        {
            NativeError error;
            Check(NativeMethods.ws_torrent_have(session, tag, buffer, pieces, &error), &error,
                "read a torrent's pieces");
        }
        return Array.ConvertAll(bytes, static piece => piece != 0);
    }

    public void SetPriorities(ReadOnlySpan<byte> priorities)
    {
        fixed (byte* bytes = priorities)
        {
            NativeError error;
            var result = NativeMethods.ws_torrent_set_priorities(
                session, tag, new NativeSpan(bytes, priorities.Length), &error);
            Check(result, &error, "set piece priorities");
        }
    }

    public byte[] GetPriorities(int pieces)
    {
        var priorities = new byte[pieces];
        fixed (byte* buffer = priorities)
        {
            NativeError error;
            var result = NativeMethods.ws_torrent_priorities(session, tag, buffer, pieces, &error);
            Check(result, &error, "read piece priorities");
        }
        return priorities;
    }

    public void SetDeadline(int piece, int milliseconds)
    {
        NativeError error;
        var result = NativeMethods.ws_torrent_deadline(session, tag, piece, milliseconds, &error);
        Check(result, &error, $"set the deadline of piece {piece}");
    }

    public void Connect(IPEndPoint peer)
    {
        NativeError error;
        var endpoint = NativeEndpoint.FromEndPoint(peer);
        Check(NativeMethods.ws_torrent_connect(session, tag, &endpoint, &error), &error, $"connect to {peer}");
    }

    public void Announce(int externalPort)
    {
        NativeError error;
        Check(NativeMethods.ws_torrent_announce(session, tag, externalPort, &error), &error, "announce a torrent");
    }

    public NativePeer[] GetPeers()
    {
        NativeError error;
        NativeBuffer peers;
        Check(NativeMethods.ws_torrent_peers(session, tag, &peers, &error), &error, "list a torrent's peers");
        return MemoryMarshal.Cast<byte, NativePeer>(CopyAndFree(&peers)).ToArray();
    }

    public void AddWebSeed(string url)
    {
        using var pins = new PinnedMemoryScope();
        NativeError error;
        var result = NativeMethods.ws_torrent_add_web_seed(session, tag, pins.Pin(url), &error);
        Check(result, &error, $"add the web seed {url}");
    }

    private void AddTracker(string url)
    {
        using var pins = new PinnedMemoryScope();
        NativeError error;
        var result = NativeMethods.ws_torrent_add_tracker(session, tag, pins.Pin(url), &error);
        Check(result, &error, $"add the tracker {url}");
    }

    /// <summary>Returns the .torrent of a magnet link; empty until a peer has sent it.</summary>
    public byte[] GetMetainfo()
    {
        NativeError error;
        NativeBuffer metainfo;
        Check(NativeMethods.ws_magnet_metainfo(session, tag, &metainfo, &error), &error, "read a torrent's metainfo");
        return CopyAndFree(&metainfo);
    }

    public void RemoveWebSeed(string url)
    {
        using var pins = new PinnedMemoryScope();
        NativeError error;
        var result = NativeMethods.ws_torrent_remove_web_seed(session, tag, pins.Pin(url), &error);
        Check(result, &error, $"remove the web seed {url}");
    }

    public void Stop()
    {
        NativeError error;
        Check(NativeMethods.ws_torrent_stop(session, tag, &error), &error, "stop a torrent");
    }

    public void Flush()
    {
        NativeError error;
        Check(NativeMethods.ws_torrent_flush(session, tag, &error), &error, "flush a torrent");
    }
}
