using System.Security.Cryptography;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Tests.Support;
using WeightSwarm.Torrent;

namespace WeightSwarm.Tests.Torrent;

/// <summary>A small hybrid torrent with content generated from a seed.</summary>
internal sealed class TestTorrent
{
    private const int LeafLength = 16 * 1024;

    private TestTorrent(string name, int pieceLength, SortedDictionary<string, byte[]> files)
    {
        Name = name;
        PieceLength = pieceLength;
        Files = files;
        Metainfo = LibtorrentMetainfo.Create(name, pieceLength, CreateFileList(), ComputeV1Hashes());
        Key = LibtorrentMetainfo.Describe(Metainfo).Key;
    }

    public string Name { get; }
    public int PieceLength { get; }
    public SortedDictionary<string, byte[]> Files { get; }
    public byte[] Metainfo { get; }
    public string Key { get; }
    public int Pieces => Files.Values.Sum(CountPieces);
    public IReadOnlyList<int> FilePieces => [.. Files.Values.Select(CountPieces)];
    public string InfoHashV1 =>
        Convert.ToHexStringLower(MetainfoParser.Parse(Metainfo, isTrusted: true).Metainfo!.InfoHashV1.AsSpan());
    public long Bytes => Files.Values.Sum(static content => (long)content.Length);

    /// <summary>Two files of several pieces, a small one in nested folders, and an empty one.</summary>
    public static TestTorrent Typical(int seed, string name = "model") => Create(seed, name, LeafLength * 2,
        ("config.json", 700), ("empty.txt", 0), ("nested/deep/tokenizer.bin", 33_000),
        ("weights-1.safetensors", 300_000), ("weights-2.safetensors", 262_144));

    public static TestTorrent Create(int seed, string name, int pieceLength, params (string Path, int Length)[] files)
    {
        var random = new Random(seed);
        var contents = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (var (path, length) in files)
        {
            contents[path] = new byte[length];
            random.NextBytes(contents[path]);
        }
        return new TestTorrent(name, pieceLength, contents);
    }

    /// <summary>Writes the files under folder/name.</summary>
    public void WriteTo(string folder)
    {
        foreach (var (path, content) in Files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(GetPath(folder, path))!);
            File.WriteAllBytes(GetPath(folder, path), content);
        }
    }

    public string GetPath(string folder, string file) => Path.Combine(folder, Name, file);

    /// <summary>Returns the file and offset at which a piece starts.</summary>
    public (string File, int Offset) Locate(int piece)
    {
        foreach (var (path, content) in Files)
        {
            var pieces = CountPieces(content);
            if (piece < pieces)
                return (path, piece * PieceLength);
            piece -= pieces;
        }
        throw new ArgumentOutOfRangeException(nameof(piece));
    }

    /// <summary>Changes one byte of a piece on disk.</summary>
    public void Corrupt(string folder, int piece)
    {
        var (path, offset) = Locate(piece);
        using var file = SharedFile.OpenWrite(GetPath(folder, path));
        file.Position = offset;
        var value = file.ReadByte();
        file.Position = offset;
        file.WriteByte((byte)(value ^ 0x40));
    }

    /// <summary>The bytes of a piece, without padding.</summary>
    public ReadOnlyMemory<byte> PieceBytes(int piece)
    {
        var (path, offset) = Locate(piece);
        return Files[path].AsMemory(offset, Math.Min(PieceLength, Files[path].Length - offset));
    }

    private int CountPieces(byte[] content) => (content.Length + PieceLength - 1) / PieceLength;

    private List<MetainfoInputFile> CreateFileList() =>
        [.. Files.Select(file => new MetainfoInputFile(file.Key, file.Value.Length, ComputePieceLayer(file.Value)))];

    private byte[] ComputeV1Hashes()
    {
        var hashes = new List<byte>();
        var padded = new byte[PieceLength];
        for (var piece = 0; piece < Pieces; piece++)
        {
            Array.Clear(padded);
            PieceBytes(piece).Span.CopyTo(padded);
            hashes.AddRange(Sha1.Compute(padded));
        }
        return [.. hashes];
    }

    // BEP 52: 16 KiB leaves, padded with zero hashes to a full piece, or to a power of two for a one-piece file.
    private byte[] ComputePieceLayer(byte[] content)
    {
        var layer = new List<byte>();
        for (var start = 0; start < content.Length; start += PieceLength)
        {
            var piece = content.AsSpan(start, Math.Min(PieceLength, content.Length - start));
            var leaves = (piece.Length + LeafLength - 1) / LeafLength;
            var width = content.Length > PieceLength
                ? PieceLength / LeafLength
                : (int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)leaves);
            layer.AddRange(ComputeRoot(piece, width));
        }
        return [.. layer];
    }

    private static byte[] ComputeRoot(ReadOnlySpan<byte> piece, int width)
    {
        var nodes = new byte[width][];
        for (var leaf = 0; leaf < width; leaf++)
        {
            var start = leaf * LeafLength;
            nodes[leaf] = start < piece.Length
                ? SHA256.HashData(piece[start..Math.Min(piece.Length, start + LeafLength)])
                : new byte[32];
        }
        for (; width > 1; width /= 2)
            for (var i = 0; i < width / 2; i++)
                nodes[i] = SHA256.HashData([.. nodes[2 * i], .. nodes[2 * i + 1]]);
        return nodes[0];
    }
}
