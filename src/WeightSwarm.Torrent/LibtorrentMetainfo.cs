using WeightSwarm.Torrent.Interop;
using static WeightSwarm.Torrent.Interop.NativeCallResults;
using static WeightSwarm.Torrent.Interop.NativeMethods;

namespace WeightSwarm.Torrent;

/// <summary>One file of a .torrent that is being created, with its piece hashes.</summary>
/// <param name="Path">The path within the torrent's folder, with '/' as the separator.</param>
/// <param name="Length">Size in bytes.</param>
/// <param name="PieceHashes">The BEP 52 piece layer, 32 bytes per piece. For a file of at most one piece, its pieces
/// root; for an empty file, empty.</param>
internal sealed record MetainfoInputFile(string Path, long Length, ReadOnlyMemory<byte> PieceHashes);

/// <summary>
/// Parses and builds .torrent files with libtorrent. WeightSwarm has its own builder and validator, which the tests
/// compare with this one.
/// </summary>
public static unsafe class LibtorrentMetainfo
{
    /// <summary>
    /// Returns a .torrent's key and piece count, parsing it as <see cref="ITorrentEngine.AddAsync"/> would.
    /// </summary>
    /// <exception cref="TorrentEngineException">The engine would reject the metainfo.</exception>
    public static (string Key, int Pieces) Describe(ReadOnlySpan<byte> metainfo)
    {
        NativeLibraryCheck.Run();
        fixed (byte* bytes = metainfo)
        {
            var code = ws_metainfo_describe(new NativeSpan(bytes, metainfo.Length), out var result, out var error);
            Check(code, error, "read the metainfo");
            return (result.GetKey(), result.Pieces);
        }
    }

    /// <summary>Builds a hybrid v1/v2 .torrent file (BEP 52) from hashes that the caller computed.</summary>
    /// <param name="name">The name of the torrent's folder.</param>
    /// <param name="pieceLength">A power of two, 16 KiB or more.</param>
    /// <param name="files">The files, in any order.</param>
    /// <param name="v1Hashes">20 bytes per piece, computed over the files in path order with pad files between
    /// them.</param>
    /// <exception cref="TorrentEngineException">libtorrent rejects the files, or hashes are missing.</exception>
    internal static byte[] Create(
        string name, long pieceLength, IReadOnlyList<MetainfoInputFile> files, ReadOnlyMemory<byte> v1Hashes)
    {
        NativeLibraryCheck.Run();
        using var pins = new PinnedMemoryScope();
        var natives = new NativeMetainfoInputFile[files.Count];
        for (var i = 0; i < files.Count; i++)
            natives[i] = new NativeMetainfoInputFile
            {
                Path = pins.Pin(files[i].Path),
                Length = files[i].Length,
                PieceHashes = pins.Pin(files[i].PieceHashes),
            };
        var code = ws_metainfo_create(
            pins.Pin(name), pieceLength, natives, natives.Length, pins.Pin(v1Hashes), out var result, out var error);
        Check(code, error, $"create the metainfo for {name}");
        return CopyAndFree(result);
    }
}
