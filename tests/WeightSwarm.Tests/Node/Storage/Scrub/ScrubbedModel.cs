using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Tests.Core.Content.Models;
using WeightSwarm.Tests.Core.Content.Torrents;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

/// <summary>
/// A model on disk with 32 KiB pieces, four per slice. File a has five pieces, b one and a half, c 100 bytes.
/// </summary>
internal static class ScrubbedModel
{
    public const int Piece = 32768, Pieces = 8, Slices = 2;

    public static readonly (string Path, byte[] Content)[] Files =
        [("a", Bytes(5 * Piece, 1)), ("b", Bytes(Piece * 3 / 2, 2)), ("d/c", Bytes(100, 3))];

    public static void Write(string root)
    {
        foreach (var (path, content) in Files)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(Path.Combine(root, path))!);
            File.WriteAllBytes(Path.Combine(root, path), content);
        }
    }

    /// <summary>Describes the model as fully held in <paramref name="root"/>.</summary>
    public static StoredModel CreateHeld(string root, Guid? donation = null)
    {
        var content = Describe(Files);
        Assert.Equal(Pieces, content.Metainfo.Pieces);
        return new StoredModel(
            new LocalModelKey(content.Entry.ModelId, root), content, donation,
            ModelDiskLayout.CreateWhole(content.Metainfo), root, SliceSet.All(Slices), SliceSet.Empty, SliceSet.Empty);
    }

    /// <summary>Returns the metadata of a model with these files. Its entry names no stored .torrent.</summary>
    public static ModelContent Describe((string Path, byte[] Content)[] files)
    {
        var metainfo = MetainfoTests.AssertValid(NaiveTorrent.Build("n", Piece, files));
        var manifest = Manifest.Create(metainfo, [.. files.Select(f => new Hash256(SHA256.HashData(f.Content)))]);
        var layout = SliceLayout.Compute(metainfo, 4 * Piece);
        var entry = new CatalogueEntry
        {
            ModelId = metainfo.InfoHashV2,
            Model = "org/model",
            Revision = "r1",
            InfoHashV1 = metainfo.InfoHashV1,
            ManifestHash = manifest.Hash,
            MetainfoHash = default,
            MetainfoBytes = 1,
            PieceLength = Piece,
            Pieces = metainfo.Pieces,
            PiecesPerSlice = layout.PiecesPerSlice,
            Bytes = metainfo.Bytes,
            Files = files.Length,
            Licence = "MIT",
            SliceLeaves = layout.SliceLeaves,
        };
        return new ModelContent(entry, manifest, metainfo);
    }

    private static byte[] Bytes(int count, int seed)
    {
        var bytes = new byte[count];
        new Random(seed).NextBytes(bytes);
        return bytes;
    }
}

/// <summary>A reader that injects disk faults.</summary>
internal sealed class FaultyReader(IScrubReader inner) : IScrubReader
{
    public const int InputOutput = 5; // EIO

    /// <summary>Maps a path and offset to the exception to throw, or to null for a normal read.</summary>
    public Func<string, long, Exception?> Fault { get; set; } = (_, _) => null;

    /// <summary>Number of upcoming reads to corrupt.</summary>
    public int CorruptReads { get; set; }

    public List<(string Path, long Offset)> Reads { get; } = [];

    public int Stats { get; private set; }

    public (PathEntryKind Content, long Bytes) Stat(string path, bool followLinks)
    {
        Stats++;
        return inner.Stat(path, followLinks);
    }

    public IScrubbedFileReader Open(string path, bool followLinks) =>
        new FaultyFile(this, path, inner.Open(path, followLinks));

    private sealed class FaultyFile(FaultyReader reader, string path, IScrubbedFileReader inner) : IScrubbedFileReader
    {
        public ReadOnlySpan<byte> Read(long offset, int maxBytes)
        {
            reader.Reads.Add((path, offset));
            if (reader.Fault(path, offset) is { } fault) throw fault;
            var bytes = inner.Read(offset, maxBytes);
            if (reader.CorruptReads == 0) return bytes;
            reader.CorruptReads--;
            var corrupted = bytes.ToArray();
            corrupted[^1] ^= 1;
            return corrupted;
        }

        public void Dispose() => inner.Dispose();
    }
}
