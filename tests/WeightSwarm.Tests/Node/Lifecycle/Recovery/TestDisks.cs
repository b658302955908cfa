using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Tests.Core.Content.Models;
using WeightSwarm.Tests.Core.Content.Torrents;
using WeightSwarm.Tests.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Lifecycle.Recovery;

/// <summary>Writes donations that hold chosen pieces of one model of 13 pieces, of which piece 5 is zeros.</summary>
internal static class TestDisks
{
    public const int Piece = 32768;
    public const string TorrentName = "org--model", Weights = "sub/it's $big";

    public static readonly (string Path, byte[] Content)[] Files =
    [
        ("-", Generate(100)), ("empty", []),
        (Weights, [.. Generate(4 * Piece), .. new byte[Piece], .. Generate(6 * Piece + 7)]),
    ];

    public static byte[] Torrent { get; } = NaiveTorrent.Build(TorrentName, Piece, Files).Bytes;

    public static ModelContent Content { get; } = CreateContent(2);

    /// <summary>
    /// Writes the given pieces and returns the save folder. A non-zero <paramref name="cut"/> splits files into slices
    /// of that many pieces, as on FAT.
    /// </summary>
    public static string Write(string donation, Range pieces, int cut = 0, bool metadata = true)
    {
        var content = cut == 0 ? Content : CreateContent(cut);
        var (metainfo, layout) = (content.Metainfo, ModelDiskLayout.Create(content, cut > 0));
        var folder = DonationStructure.GetModelFolder(donation, content.Entry.ModelId);
        foreach (var piece in Enumerable.Range(0, metainfo.Pieces).Take(pieces))
        {
            var (stored, index) = (layout.GetFile(piece), metainfo.GetFileIndex(piece));
            var path = Path.Combine(folder, TorrentName, stored.Path);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            using var file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write);
            RandomAccess.SetLength(file, stored.Bytes);
            var bytes = Files[index].Content.AsSpan(
                (piece - metainfo.Files[index].FirstPiece) * Piece, (int)metainfo.GetPieceBytes(piece));
            RandomAccess.Write(file, bytes, (piece - stored.FirstPiece) * Piece);
        }
        if (!metadata) return folder;
        Directory.CreateDirectory(Path.Combine(folder, "recovery"));
        foreach (var (name, bytes) in RecoveryMetadataFiles.Render(content, layout, Torrent, null, null))
            File.WriteAllBytes(Path.Combine(folder, "recovery", name), bytes);
        return folder;
    }

    public static void Damage(string folder, int piece)
    {
        using var file = File.OpenHandle(Path.Combine(folder, TorrentName, Weights), access: FileAccess.Write);
        RandomAccess.Write(file, "rotten"u8, (piece - 1) * Piece);
    }

    public static void AssertRestored(string folder)
    {
        Assert.Equal(Files.Length, Directory.GetFiles(folder, "*", SearchOption.AllDirectories).Length);
        Assert.All(Files, file => Assert.Equal(file.Content, File.ReadAllBytes(Path.Combine(folder, file.Path))));
    }

    private static ModelContent CreateContent(int slicePieces)
    {
        var metainfo = MetainfoTests.AssertValid(NaiveTorrent.Build(TorrentName, Piece, Files));
        var manifest = Manifest.Create(metainfo, [.. Files.Select(file => Hash256.Compute(file.Content))]);
        var entry = ScrubbedModel.CreateHeld("").Content.Entry with
        {
            ModelId = metainfo.InfoHashV2,
            InfoHashV1 = metainfo.InfoHashV1,
            ManifestHash = manifest.Hash,
            MetainfoHash = Hash256.Compute(Torrent),
            MetainfoBytes = Torrent.Length,
            Pieces = metainfo.Pieces,
            PiecesPerSlice = slicePieces,
            Bytes = metainfo.Bytes,
            SliceLeaves = SliceLayout.Compute(metainfo, slicePieces * Piece).SliceLeaves,
        };
        return new ModelContent(entry, manifest, metainfo);
    }

    private static byte[] Generate(int count)
    {
        var bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }
}
