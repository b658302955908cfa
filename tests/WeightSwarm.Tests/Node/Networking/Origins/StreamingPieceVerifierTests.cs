using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Tests.Torrent;

namespace WeightSwarm.Tests.Node.Networking.Origins;

public sealed class StreamingPieceVerifierTests
{
    private static readonly TestTorrent _torrent = TestTorrent.Typical(seed: 2);
    private static readonly Metainfo _metainfo = Metainfo.Parse(_torrent.Metainfo).Metainfo!;

    private static readonly MetainfoFileEntry _file =
        _metainfo.Files.Single(f => f.Path == "weights-1.safetensors");

    private static readonly byte[] _bytes = _torrent.Files[_file.Path];

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(10_000)]
    [InlineData(1)]
    public void Append_CorrectBytes_FindsNoBadPiece(int step)
    {
        using var verifier = new StreamingPieceVerifier(_metainfo, _file, 0);
        AppendInSteps(verifier, _bytes, step);
        Assert.Null(verifier.BadPiece);
        Assert.Equal(_file.Bytes, verifier.Offset);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(32_767)]
    [InlineData(32_768)]
    [InlineData(299_999)]
    public void Append_CorruptByte_ReportsItsPiece(int at)
    {
        using var verifier = new StreamingPieceVerifier(_metainfo, _file, 0);
        var corrupt = (byte[])_bytes.Clone();
        corrupt[at] ^= 1;
        AppendInSteps(verifier, corrupt, 7_000);
        Assert.Equal(_file.FirstPiece + at / _torrent.PieceLength, verifier.BadPiece);
    }

    [Fact]
    public void Append_StartingMidPiece_VerifiesFromNextPiece()
    {
        using var verifier = new StreamingPieceVerifier(_metainfo, _file, 10_000);
        var corrupt = (byte[])_bytes.Clone();
        corrupt[20_000] ^= 1;
        AppendInSteps(verifier, corrupt.AsSpan(10_000, 60_000), 7_000);
        Assert.Null(verifier.BadPiece);
        corrupt[70_000] ^= 1;
        AppendInSteps(verifier, corrupt.AsSpan(70_000), 7_000);
        Assert.Equal(_file.FirstPiece + 2, verifier.BadPiece);
    }

    [Fact]
    public void Append_SmallFile_IncludesPadding()
    {
        var file = _metainfo.Files.Single(f => f.Path == "config.json");
        using var verifier = new StreamingPieceVerifier(_metainfo, file, 0);
        verifier.Append(_torrent.Files[file.Path]);
        Assert.Null(verifier.BadPiece);
    }

    private static void AppendInSteps(StreamingPieceVerifier verifier, ReadOnlySpan<byte> bytes, int step)
    {
        for (; !bytes.IsEmpty; bytes = bytes[Math.Min(step, bytes.Length)..])
            verifier.Append(bytes[..Math.Min(step, bytes.Length)]);
    }
}
