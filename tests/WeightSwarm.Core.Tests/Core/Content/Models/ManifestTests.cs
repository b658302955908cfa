using Google.Protobuf;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Tests.Core.Content.Torrents;

namespace WeightSwarm.Tests.Core.Content.Models;

public sealed class ManifestTests
{
    private const int K = 16384;

    [Fact]
    public void Parse_AfterToBytes_RoundTrips()
    {
        var manifest = CreateSample(out var metainfo);
        var read = Manifest.Parse(manifest.ToBytes());
        Assert.True(read.Manifest is not null, read.Reason);
        Assert.Equal(manifest.Files.AsEnumerable(), read.Manifest.Files);
        Assert.Equal(manifest.Hash, read.Manifest.Hash);
        Assert.Equal(Hash256.Compute(manifest.ToBytes().Span), manifest.Hash);
        Assert.Null(read.Manifest.FindMismatch(metainfo));
        Assert.Equal((2 * K) + 6, manifest.Bytes);
    }

    [Fact]
    public void FindMismatch_OtherTorrent_ReportsDifference()
    {
        var manifest = CreateSample(out _);
        Assert.Contains(
            "3 files, but the .torrent has 4", FindMismatch(manifest, ("a", [1]), ("b", [2]), ("c", [3]), ("d", [4])),
            StringComparison.Ordinal);
        Assert.Contains("'a' where the .torrent has 'A'", FindMismatch(manifest, ("A", [1]), ("b/c", [2]), ("d", [])),
            StringComparison.Ordinal);
        Assert.Contains("5 bytes in the manifest", FindMismatch(manifest, ("a", [1]), ("b/c", [2]), ("d", [])),
            StringComparison.Ordinal);
        Assert.Contains(
            "pieces root", FindMismatch(manifest, ("a", new byte[5]), ("b/c", new byte[(2 * K) + 1]), ("d", [])),
            StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_NonCanonicalEncoding_IsRejected()
    {
        var bytes = CreateSample(out _).ToBytes().ToArray();
        AssertRejected([], "no file");
        AssertRejected([.. bytes, 0x12, 0x00], "unknown field");
        AssertRejected(bytes[..^1], "is invalid");
        AssertRejected([.. bytes, .. bytes], "not in ascending path order");
        AssertRejected([0x0A, 0x80, 0x80, 0x80, 0x80, 0x08], "is invalid");
        // An unknown field inside a file entry would allow two different manifests for the same files.
        AssertRejected(
            EncodeWithChange(f => f.MergeFrom(ByteString.CopyFrom(0x28, 0x01).CreateCodedInput())), "canonical");
    }

    [Fact]
    public void Parse_InvalidFiles_AreRejectedWithReason()
    {
        AssertRejected(EncodeWithChange(f => f.Path = "../x"), "'..'");
        AssertRejected(EncodeWithChange(f => f.Path = ""), "is empty");
        AssertRejected(EncodeWithChange(f => f.Bytes = ulong.MaxValue), "too large");
        AssertRejected(EncodeWithChange(f => f.Sha256 = ByteString.CopyFrom(new byte[31])), "SHA-256");
        AssertRejected(EncodeWithChange(f => f.PiecesRoot = ByteString.Empty), "pieces root");
        AssertRejected(EncodeWithChange(f => f.Bytes = 0), "pieces root");
        var twice = new V1.Manifest { Files = { CreateFile("a"), CreateFile("A") } };
        twice.Files[0].Path = "A";
        twice.Files[1].Path = "a";
        AssertRejected(twice.ToByteArray(), "upper and lower case");
    }

    [Fact]
    public void Parse_MutatedManifests_NeverThrowsAndAcceptsOnlyTheCanonicalForm()
    {
        const int Seed = 4242;
        var random = new Random(Seed);
        var good = CreateSample(out _).ToBytes().ToArray();
        for (var round = 0; round < 50_000; round++)
        {
            var bytes = good.ToList();
            for (var times = random.Next(1, 4); times > 0; times--)
            {
                var at = random.Next(bytes.Count);
                if (random.Next(3) == 0) bytes.RemoveRange(at, Math.Min(random.Next(1, 9), bytes.Count - at));
                else if (random.Next(2) == 0) bytes.Insert(at, (byte)random.Next(256));
                else bytes[at] ^= (byte)(1 << random.Next(8));
                if (bytes.Count == 0) break;
            }
            var read = Manifest.Parse(bytes.ToArray());
            Assert.True((read.Manifest is null) == (read.Reason.Length > 0), $"seed {Seed}, round {round}");
            if (read.Manifest is { } manifest)
                Assert.True(manifest.ToBytes().Span.SequenceEqual(bytes.ToArray()), $"seed {Seed}, round {round}");
        }
    }

    private static Manifest CreateSample(out Metainfo metainfo)
    {
        metainfo = MetainfoTests.AssertValid(NaiveTorrent.Build(
            "n", K, ("d", []), ("a", [1, 2, 3, 4, 5]), ("b/c", NaiveTorrent.CreateContent(1, (2 * K) + 1))));
        return Manifest.Create(metainfo, [.. metainfo.Files.Select(f => Hash256.Compute([(byte)f.Path[0]]))]);
    }

    private static string FindMismatch(Manifest manifest, params (string, byte[])[] files) =>
        manifest.FindMismatch(MetainfoTests.AssertValid(NaiveTorrent.Build("n", K, files))) ?? "";

    private static byte[] EncodeWithChange(Action<V1.ManifestFile> change)
    {
        var manifest = new V1.Manifest { Files = { CreateFile("a") } };
        change(manifest.Files[0]);
        return manifest.ToByteArray();
    }

    private static V1.ManifestFile CreateFile(string path) => new()
    {
        Path = path,
        Bytes = 5,
        Sha256 = ByteString.CopyFrom(new byte[32]),
        PiecesRoot = ByteString.CopyFrom(Enumerable.Repeat((byte)1, 32).ToArray()),
    };

    private static void AssertRejected(byte[] bytes, string expectedReason)
    {
        var read = Manifest.Parse(bytes);
        Assert.Null(read.Manifest);
        Assert.Contains(expectedReason, read.Reason, StringComparison.Ordinal);
    }
}
