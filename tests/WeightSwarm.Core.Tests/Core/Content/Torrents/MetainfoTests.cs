using System.Net;
using System.Text;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Torrents;

public sealed class MetainfoTests
{
    private const int K = 16384;

    // Files whose info-hashes are known from libtorrent 2.0.8 (name "n", 32 KiB pieces).
    private static readonly (string, byte[])[] _golden =
    [
        ("b", Repeat('x', (K * 3) + 5)), ("a", Repeat('y', 1)), ("dir/z", Repeat('z', 2 * K)), ("dir.x", []),
        ("dir-y/q", Repeat('q', 5 * K)), ("empty", []), ("Zed", Repeat('1', K)), ("last", []),
    ];

    [Fact]
    public void Build_KnownFiles_HasLibtorrentsInfoHashes()
    {
        var metainfo = AssertValid(NaiveTorrent.Build("n", 2 * K, _golden));
        Assert.Equal("2ac11d3f821b89739d7d8077f01a3fe36a00ea49",
            Convert.ToHexStringLower(metainfo.InfoHashV1.AsSpan()));
        Assert.Equal("f6c5295378d1218b3f32b78c1504bad44ef3c9b857aa041b973bb39b1809141d",
            metainfo.InfoHashV2.ToString());
    }

    [Fact]
    public void Parse_KnownFiles_ListsThemInTreeOrder()
    {
        var metainfo = AssertValid(NaiveTorrent.Build("n", 2 * K, _golden));
        Assert.Equal(
            ["Zed", "a", "b", "dir/z", "dir-y/q", "dir.x", "empty", "last"], metainfo.Files.Select(f => f.Path));
        Assert.Equal([0, 1, 2, 4, 5, 8, 8, 8], metainfo.Files.Select(f => f.FirstPiece));
        Assert.Equal([1, 1, 2, 1, 3, 0, 0, 0], metainfo.Files.Select(f => f.Pieces));
        Assert.Equal([K, (2 * K) - 1, K - 5, 0, K, 0, 0, 0], metainfo.Files.Select(f => f.PadBytes));
        Assert.Equal(8, metainfo.Pieces);
        Assert.Equal([0, 1, 2, 2, 3, 4, 4, 4], Enumerable.Range(0, 8).Select(metainfo.GetFileIndex));
        Assert.Equal(
            [K, 1, 2 * K, K + 5, 2 * K, 2 * K, 2 * K, K], Enumerable.Range(0, 8).Select(metainfo.GetPieceBytes));
        Assert.All(Enumerable.Range(0, 8), piece => Assert.Equal(2 * K, metainfo.GetPieceV1Bytes(piece)));
    }

    [Fact]
    public void PieceHashes_MatchPieceContents()
    {
        (string, byte[])[] files =
            [("a", NaiveTorrent.CreateContent(1, 5)), ("b", NaiveTorrent.CreateContent(2, (5 * K) + 1))];
        var metainfo = AssertValid(NaiveTorrent.Build("n", 2 * K, files));
        var stream = NaiveTorrent.Concatenate([files[0].Item2, files[1].Item2], 2 * K);
        for (var piece = 0; piece < metainfo.Pieces; piece++)
        {
            var bytes = stream.AsSpan(piece * 2 * K, (int)metainfo.GetPieceV1Bytes(piece));
            Assert.Equal(Sha1.Compute(bytes), metainfo.GetPieceHashV1(piece).ToArray());
            var leaves = bytes[..(int)metainfo.GetPieceBytes(piece)].ToArray().Chunk(K)
                .SelectMany(leaf => MerkleTree.HashLeaf(leaf).ToArray()).ToArray();
            var root = piece == 0 ? MerkleTree.ComputeSmallFileRoot(leaves)
                : MerkleTree.ComputePieceHash(leaves, 2 * K);
            Assert.Equal(root, metainfo.GetPieceHashV2(piece));
        }
    }

    [Fact]
    public void Parse_SingleFile_HasNoPadding()
    {
        var metainfo = AssertValid(NaiveTorrent.Build("n", 2 * K, ("d/b", Repeat('x', 7))));
        Assert.Equal(0, metainfo.Files[0].PadBytes);
        Assert.Equal(7, metainfo.GetPieceV1Bytes(0));
    }

    [Fact]
    public void Parse_EqualFiles_ShareTheirPieceLayer()
    {
        var same = NaiveTorrent.CreateContent(3, 5 * K);
        var metainfo = AssertValid(NaiveTorrent.Build("n", 2 * K, ("a", same), ("b", same)));
        Assert.Equal(metainfo.GetPieceLayer(metainfo.Files[0]).ToArray(),
            metainfo.GetPieceLayer(metainfo.Files[1]).ToArray());
    }

    [Fact]
    public void Parse_WithoutPaddingAfterLastFile_IsAccepted()
    {
        // libtorrent up to 2.0.7 omitted this padding. The last piece's SHA-1 covers only the file's bytes.
        var (_, bytes) = NaiveTorrent.Build("n", 2 * K, ("a", Repeat('a', 5)), ("b", Repeat('b', 7)));
        var old = Replace(bytes, "d4:attr1:p6:lengthi32761e4:pathl4:.pad5:32761eee", "e");
        var metainfo = AssertValid((Metainfo.Parse(old), old));
        Assert.Equal(7, metainfo.GetPieceV1Bytes(1));
    }

    [Fact]
    public void Parse_V2Only_IsNotHybrid()
    {
        var metainfo = AssertValid((Metainfo.Parse(CreateV2Only("a")), []));
        Assert.False(metainfo.IsHybrid);
        Assert.True(metainfo.GetPieceHashV1(0).IsEmpty);
        Assert.Equal(1, metainfo.Pieces);
    }

    [Fact]
    public void Parse_V2OnlyWithFileNamedAsTorrent_IsRejected() =>
        AssertRejected(CreateV2Only("n"), "must be in a folder");

    [Fact]
    public void ToEngineBytes_WithTrackersAndWebSeeds_LeavesThemOut()
    {
        var (_, bytes) = NaiveTorrent.Build("n", 2 * K, ("a", Repeat('a', 5)));
        var withTrackers = Replace(bytes, "d4:infod", "d8:announce10:http://a/x4:infod");
        withTrackers = Replace(withTrackers, "12:piece layersde", "12:piece layersde8:url-list9:http://b/");
        Assert.Equal(bytes, AssertValid((Metainfo.Parse(withTrackers), withTrackers)).ToEngineBytes());
    }

    [Fact]
    public void Hints_AreOutsideInfoDictionary_AndKeepInfoHash()
    {
        var metainfo = AssertValid(NaiveTorrent.Build("n", 2 * K, ("a", Repeat('a', 5)), ("b", Repeat('b', 7))));
        var hints = new TorrentSourceHints
        {
            DhtNodes = [new DnsEndPoint("198.18.0.1", 6891), new DnsEndPoint("2001:db8::1", 7)],
            WebSeeds = [new Uri("https://hub.example/org/model/resolve/")],
        };

        var hybrid = metainfo.ToEngineBytes(hints);
        var version1 = metainfo.ToVersion1Bytes(hints);

        Assert.Equal(metainfo.InfoHashV2, Metainfo.Parse(hybrid).Metainfo!.InfoHashV2);
        Assert.Equal(metainfo.ToEngineBytes(), Metainfo.Parse(hybrid).Metainfo!.ToEngineBytes());
        Assert.StartsWith(
            Encoding.Latin1.GetString(metainfo.ToVersion1Bytes()[..^1]), Encoding.Latin1.GetString(version1),
            StringComparison.Ordinal);
        const string nodes = "5:nodesll10:198.18.0.1i6891eel11:2001:db8::1i7eee";
        const string webSeed = "8:url-listl38:https://hub.example/org/model/resolve/ee";
        Assert.Contains(nodes + "12:piece layers", Encoding.Latin1.GetString(hybrid), StringComparison.Ordinal);
        Assert.EndsWith(webSeed, Encoding.Latin1.GetString(hybrid), StringComparison.Ordinal);
        Assert.EndsWith(nodes + webSeed, Encoding.Latin1.GetString(version1), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new[] { 5 }, "")]
    [InlineData(new[] { 5, 7, 0, 0, 32_768 }, "32763 32761")]
    [InlineData(new[] { 5, 7, 5, 32_773, 7 }, "32763 32761 32763-2 32763-3 32761-2")]
    public void Version1_HasUniquePadNames(int[] sizes, string pads)
    {
        var metainfo = AssertValid(
            NaiveTorrent.Build("n", 32_768, [.. sizes.Select((size, i) => ($"d/{i}", Repeat('a', size)))]));
        var current = metainfo.ToVersion1Bytes();

        var names = Encoding.Latin1.GetString(current).Split("4:.pad").Skip(1).Select(rest => rest.Split(':', 'e')[1]);
        Assert.Equal(pads, string.Join(' ', names));
        Assert.Equal(Sha1.Compute(current.AsSpan(7..^1)), metainfo.GetVersion1InfoHash());
    }

    [Theory]
    [InlineData("4:name1:n", "", "no name")]
    [InlineData("4:name1:n", "4:name2:..", "has the segment '..'")]
    [InlineData("4:name1:n", "4:name3:a/b", "U+002F")]
    [InlineData("4:name1:n", "4:name0:", "empty segment")]
    [InlineData("12:meta versioni2e", "", "v1 only")]
    [InlineData("12:meta versioni2e", "12:meta versioni3e", "meta version")]
    [InlineData("12:piece lengthi32768e", "12:piece lengthi32767e", "piece length is 32767")]
    [InlineData("12:piece lengthi32768e", "12:piece lengthi8192e", "piece length is 8192")]
    [InlineData("12:piece lengthi32768e", "12:piece lengthi-32768e", "piece length is -32768")]
    [InlineData("12:piece lengthi32768e", "12:piece lengthi1073741824e", "piece length is 1073741824")]
    [InlineData("12:piece lengthi32768e", "12:piece lengthi65536e", "pad")]
    [InlineData("6:pieces40:", "6:source1:x6:pieces40:", "canonical bencoding")]
    [InlineData("12:piece lengthi32768e6:pieces", "12:piece lengthi32768e7:privatei1e6:pieces", "canonical bencoding")]
    [InlineData("4:name1:n", "4:name1:n9:name.utf81:n", "key 'name.utf8'")]
    [InlineData("6:lengthi5e11:pieces root", "6:lengthi0e11:pieces root", "0 bytes and a pieces root")]
    [InlineData("6:lengthi5e11:pieces root", "6:lengthi-1e11:pieces root", "no valid 'length' field")]
    [InlineData("6:lengthi5e11:pieces root", "6:lengthi6e11:pieces root", "v1 files differ")]
    [InlineData("6:lengthi5e11:pieces root", "4:attr1:x6:lengthi5e11:pieces root", "attributes")]
    [InlineData("d6:lengthi5e4:pathl1:aee", "d6:lengthi5e4:pathl1:Aee", "v1 files differ")]
    [InlineData("d6:lengthi5e4:pathl1:aee", "d6:lengthi5e4:pathlee", "v1 files differ")]
    [InlineData("d6:lengthi5e4:pathl1:aee", "d4:attr1:x6:lengthi5e4:pathl1:aee", "v1 files differ")]
    [InlineData("d6:lengthi7e4:pathl1:b1:ceed4:attr1:p6:lengthi32761e4:pathl4:.pad5:32761eee", "e",
        "not in its v1 file list")]
    [InlineData("l4:.pad5:32761eee", "l4:.pad5:32761eed6:lengthi0e4:pathl1:zeee", "more v1 files than v2 files")]
    [InlineData("4:pathl1:b1:ce", "4:pathl3:b/ce", "v1 files differ")]
    [InlineData("d4:attr1:p6:lengthi32763e4:pathl4:.pad5:32763ee", "", "missing 32763 bytes of padding")]
    [InlineData("5:filesld6", "5:filesle6:length1:xd6", "canonical bencoding")]
    [InlineData("12:piece layersd", "12:piece layersd1:x1:y", "does not map a 32-byte root to a string")]
    [InlineData("12:piece layersd", "12:piece layersd32:00000000000000000000000000000000" + "0:", "belongs to no file")]
    public void Parse_OneFieldChanged_IsRejectedWithReason(string from, string to, string expectedReason)
    {
        var (_, bytes) = NaiveTorrent.Build("n", 2 * K, ("a", Repeat('a', 5)), ("b/c", Repeat('b', 7)));
        AssertRejected(Replace(bytes, from, to), expectedReason);
    }

    [Fact]
    public void Parse_HybridWithoutPieces_IsRejected()
    {
        // The input of libtorrent's pull request 8759.
        var (_, bytes) = NaiveTorrent.Build("n", 2 * K, ("a", Repeat('a', 5)));
        var text = Encoding.Latin1.GetString(bytes);
        var start = text.IndexOf("6:pieces20:", StringComparison.Ordinal);
        AssertRejected(NaiveTorrent.Ascii(text.Remove(start, 31)), "v1 file list but no v1 hashes");
        AssertRejected(Replace(bytes, "6:pieces20:", "6:pieces0:", cut: 20), "0 bytes instead of 20");
        var oneLess = text.Remove(start + 11, 1).Replace("pieces20:", "pieces19:", StringComparison.Ordinal);
        AssertRejected(NaiveTorrent.Ascii(oneLess), "19 bytes instead of 20");
    }

    [Fact]
    public void Parse_WrongPieceLayer_IsRejected()
    {
        var (result, bytes) = NaiveTorrent.Build("n", 2 * K, ("a", NaiveTorrent.CreateContent(1, 5 * K)));
        var layer = Encoding.Latin1.GetString(AssertValid((result, bytes)).GetPieceLayer(result.Metainfo!.Files[0]));
        AssertRejected(Replace(bytes, layer, layer[..95] + (char)(layer[95] ^ 1)), "does not match its pieces root");
        AssertRejected(Replace(bytes, "96:" + layer, "64:" + layer[..64]), "has 64 bytes, not 3 hashes");
        var root = Encoding.Latin1.GetString(result.Metainfo!.Files[0].PiecesRoot.ToArray());
        AssertRejected(Replace(bytes, $"d32:{root}96:{layer}e", "de"), "has no piece layer");
    }

    [Theory]
    [InlineData("a/../b", "segment '..'")]
    [InlineData("./b", "segment '.'")]
    [InlineData("a//b", "'a' has no valid 'length' field")]
    [InlineData("a\\b", "U+005C")]
    [InlineData("a\0b", "U+0000")]
    [InlineData("a\nb", "U+000A")]
    [InlineData("a\u202Eb", "U+202E")]
    [InlineData(".pad/1", ".pad")]
    [InlineData(".PAD/1", ".pad")]
    public void Parse_HostilePath_IsRejected(string path, string expectedReason) =>
        AssertRejected(NaiveTorrent.Build("n", 2 * K, (path, Repeat('a', 5))).Bytes, expectedReason);

    [Theory]
    [InlineData("A", "a", "upper and lower case")]
    [InlineData("D/x", "d/y", "upper and lower case")]
    [InlineData("É", "é", "upper and lower case")]
    [InlineData("d", "D/y", "upper and lower case")]
    [InlineData("d", "d/y", "canonical bencoding")]
    public void Parse_CollidingPaths_IsRejected(string one, string other, string expectedReason) =>
        AssertRejected(
            NaiveTorrent.Build("n", 2 * K, (one, Repeat('a', 5)), (other, Repeat('b', 5))).Bytes, expectedReason);

    [Fact]
    public void Parse_InvalidUtf8_IsRejected()
    {
        var (_, bytes) = NaiveTorrent.Build("n", 2 * K, ("ab", Repeat('a', 5)));
        AssertRejected(Replace(bytes, "2:ab", "2:a\u00FF"), "not valid UTF-8");
    }

    [Fact]
    public void Parse_LongPaths_AreBounded()
    {
        AssertValid(NaiveTorrent.Build("n", 2 * K, (new string('x', 240), Repeat('a', 5))));
        AssertRejected(
            NaiveTorrent.Build("n", 2 * K, (new string('x', 241), Repeat('a', 5))).Bytes, "segment of 241 bytes");
        AssertValid(NaiveTorrent.Build("n", 2 * K, (CreateNestedPath(63) + "f", Repeat('a', 5))));
        AssertRejected(NaiveTorrent.Build("n", 2 * K, (CreateNestedPath(64) + "f", Repeat('a', 5))).Bytes, "segments");
    }

    [Fact]
    public void Parse_OnlyEmptyFiles_IsRejected() =>
        AssertRejected(NaiveTorrent.Build("n", 2 * K, ("a", []), ("b", [])).Bytes, "0 pieces");

    [Fact]
    public void Parse_HugeLengths_AreRejectedBeforeAllocating()
    {
        var root = new string('r', 32);
        var tree = $"9:file treed1:ad0:d6:lengthi{long.MaxValue}e11:pieces root32:{root}eee";
        var info = $"4:infod{tree}12:meta versioni2e4:name1:n12:piece lengthi16384ee12:piece layersde";
        AssertRejected(NaiveTorrent.Ascii($"d{info}e"), "too many pieces");
        AssertRejected(
            NaiveTorrent.Ascii($"d{info.Replace($"{long.MaxValue}", "17179869184", StringComparison.Ordinal)}e"),
            "has no piece layer");
    }

    [Theory]
    [InlineData("")]
    [InlineData("de")]
    [InlineData("le")]
    [InlineData("d4:infodee")]
    [InlineData("d4:infoi1ee")]
    public void Parse_NonTorrent_IsRejected(string text) =>
        AssertRejected(NaiveTorrent.Ascii(text), "the .torrent is invalid");

    internal static byte[] Repeat(char value, int count) => [.. Enumerable.Repeat((byte)value, count)];

    internal static Metainfo AssertValid((MetainfoParseResult Result, byte[] Bytes) built)
    {
        Assert.True(built.Result.Metainfo is not null, built.Result.Reason);
        return built.Result.Metainfo;
    }

    private static byte[] CreateV2Only(string file)
    {
        var root = Encoding.Latin1.GetString(MerkleTree.HashLeaf("hello"u8).ToArray());
        return NaiveTorrent.Ascii($"d4:infod9:file treed1:{file}d0:d6:lengthi5e11:pieces root32:{root}eee"
            + "12:meta versioni2e4:name1:n12:piece lengthi32768ee12:piece layersdee");
    }

    private static void AssertRejected(byte[] bytes, string expectedReason)
    {
        var result = Metainfo.Parse(bytes);
        Assert.Null(result.Metainfo);
        Assert.Contains(expectedReason, result.Reason, StringComparison.Ordinal);
    }

    private static byte[] Replace(byte[] bytes, string from, string to, int cut = 0)
    {
        var text = Encoding.Latin1.GetString(bytes);
        var at = text.IndexOf(from, StringComparison.Ordinal);
        Assert.True(at >= 0, $"'{from}' is not in the torrent");
        return NaiveTorrent.Ascii(text[..at] + to + text[(at + from.Length + cut)..]);
    }

    private static string CreateNestedPath(int count) => string.Concat(Enumerable.Range(0, count).Select(i => $"{i}/"));
}
