using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Core.Content.Torrents;

/// <summary>Fuzzes the torrent parser: every input is parsed or rejected with a reason, and none throws.</summary>
public sealed class MetainfoMutationTests(ITestOutputHelper output)
{
    private const int K = 16384;

    [Fact]
    public void Parse_MutatedTorrents_NeverThrowsAndIsConsistent()
    {
        var seed = Environment.GetEnvironmentVariable("WEIGHTSWARM_SEED") is { } text ? int.Parse(text) : 20_250_101;
        output.WriteLine($"seed {seed} (set WEIGHTSWARM_SEED to replay another)");
        var random = new Random(seed);
        var torrents = CreateTorrents();
        int accepted = 0, rejected = 0;
        for (var i = 0; i < 120_000; i++)
        {
            var bytes = Mutate(torrents[random.Next(torrents.Length)], torrents, random);
            var result = Read(bytes, seed, i);
            if (result.Metainfo is null)
            {
                Assert.NotEmpty(result.Reason);
                rejected++;
                continue;
            }
            accepted++;
            AssertConsistent(result.Metainfo);
        }
        output.WriteLine($"{accepted} accepted, {rejected} rejected");
        // Changes to names, v1 hashes and ignored keys give other valid torrents; all others must be detected.
        Assert.InRange(accepted, 1, 60_000);
        Assert.InRange(rejected, 60_000, 120_000);
    }

    private static MetainfoParseResult Read(byte[] bytes, int seed, int round)
    {
        try
        {
            return Metainfo.Parse(bytes);
        }
        catch (Exception e)
        {
            throw new InvalidOperationException(
                $"seed {seed}, round {round}, input {Convert.ToBase64String(bytes)}: {e.GetType().Name}", e);
        }
    }

    private static void AssertConsistent(Metainfo metainfo)
    {
        Assert.Equal(metainfo.Bytes, Enumerable.Range(0, metainfo.Pieces).Sum(metainfo.GetPieceBytes));
        Assert.All(metainfo.Files, file => Assert.Null(ModelPath.Validate(file.Path)));
        for (var piece = 0; piece < metainfo.Pieces; piece++)
        {
            Assert.Equal(metainfo.IsHybrid ? 20 : 0, metainfo.GetPieceHashV1(piece).Length);
            Assert.NotEqual(default, metainfo.GetPieceHashV2(piece));
        }
        Assert.Equal(metainfo.InfoHashV2, Metainfo.Parse(metainfo.ToEngineBytes()).Metainfo!.InfoHashV2);
    }

    private static byte[][] CreateTorrents() =>
    [
        NaiveTorrent.Build("n", 2 * K, ("a", NaiveTorrent.CreateContent(1, 5))).Bytes,
        NaiveTorrent.Build("n", 2 * K, ("a", NaiveTorrent.CreateContent(1, 5)),
            ("d/b", NaiveTorrent.CreateContent(2, 5 * K))).Bytes,
        NaiveTorrent.Build("model", K, ("a", NaiveTorrent.CreateContent(1, 3 * K)), ("d/e/f", []),
            ("d/e/g", NaiveTorrent.CreateContent(2, K)), ("z", NaiveTorrent.CreateContent(4, K + 1))).Bytes,
    ];

    private static byte[] Mutate(byte[] torrent, byte[][] torrents, Random random)
    {
        var bytes = new List<byte>(torrent);
        for (var times = random.Next(1, 4); times > 0 && bytes.Count > 0; times--)
        {
            var at = random.Next(bytes.Count);
            var length = Math.Min(random.Next(1, 40), bytes.Count - at);
            switch (random.Next(8))
            {
                case 0: bytes[at] ^= (byte)(1 << random.Next(8)); break;
                case 1: bytes[at] = (byte)"0123456789deil:-"[random.Next(16)]; break;
                case 2: bytes.RemoveRange(at, length); break;
                case 3: bytes.InsertRange(random.Next(bytes.Count), bytes.GetRange(at, length)); break;
                case 4: bytes.RemoveRange(at, bytes.Count - at); break;
                case 5: bytes.Insert(at, (byte)random.Next(256)); break;
                case 6: Splice(bytes, at, torrents[random.Next(torrents.Length)], random); break;
                default: ChangeNumber(bytes, at, random); break;
            }
        }
        return [.. bytes];
    }

    private static void Splice(List<byte> bytes, int at, byte[] other, Random random)
    {
        var from = random.Next(other.Length);
        var part = other.AsSpan(from, Math.Min(random.Next(1, 60), other.Length - from));
        bytes.RemoveRange(at, Math.Min(part.Length, bytes.Count - at));
        bytes.InsertRange(at, part.ToArray());
    }

    // Replaces the next run of digits with a boundary value or a plausible one.
    private static void ChangeNumber(List<byte> bytes, int at, Random random)
    {
        var start = bytes.FindIndex(at, b => b is >= (byte)'0' and <= (byte)'9');
        if (start < 0) return;
        var end = start;
        while (end < bytes.Count && bytes[end] is >= (byte)'0' and <= (byte)'9') end++;
        string[] numbers = ["0", "1", "-1", "2147483647", "2147483648", "9223372036854775807", "16384", "32768",
            "99999999999"];
        bytes.RemoveRange(start, end - start);
        bytes.InsertRange(start, NaiveTorrent.Ascii(numbers[random.Next(numbers.Length)]));
    }
}
