using System.Security.Cryptography;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Import.Add.Hashing;

public sealed class ModelHasherTests(ITestOutputHelper output) : IDisposable
{
    private const int K = 16384;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public async Task Hash_FilesOfOddSizes_EqualsTheNaiveReference(int workers)
    {
        int[] sizes = [0, 1, K - 1, K, K + 1, (2 * K) - 1, 2 * K, (2 * K) + 1, 3 * K, 4 * K, (9 * K) + 7, 64 * K, 0];
        var files = sizes.Select((size, i) => ($"d{i % 3}/f{i:00}", NaiveTorrent.CreateContent(i, size))).ToArray();
        await AssertMatchesReferenceAsync(files, 2 * K, workers);
    }

    [Fact]
    public async Task Hash_RandomModels_EqualTheNaiveReference()
    {
        const int Seed = 991;
        output.WriteLine($"seed {Seed}");
        var random = new Random(Seed);
        for (var round = 0; round < 25; round++)
        {
            var files = Enumerable.Range(0, random.Next(1, 9))
                .Select(i => ($"r{round}/f{i}", NaiveTorrent.CreateContent(random.Next(), random.Next(0, 10 * K))))
                .Append(($"r{round}/z", [1])).ToArray();
            await AssertMatchesReferenceAsync(files, K << random.Next(4), random.Next(1, 4));
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2 * K)]
    [InlineData((5 * K) + 3)]
    public async Task Hash_SingleFile_HasNoPadding(int bytes) =>
        await AssertMatchesReferenceAsync([("only.bin", NaiveTorrent.CreateContent(5, bytes))], 2 * K, 2);

    [Fact]
    [Trait("takes", "medium")]
    public async Task Hash_FiveThousandSmallFiles_EqualsTheNaiveReference()
    {
        var files = Enumerable.Range(0, 5000)
            .Select(i => ($"s{i % 70}/{i}.json", NaiveTorrent.CreateContent(i, i % 50))).ToArray();
        await AssertMatchesReferenceAsync(files, 2 * K, 2);
    }

    [Fact]
    public async Task Hash_DefaultPieceLength_FollowsTheRule()
    {
        _folder.Write("a", NaiveTorrent.CreateContent(1, (3 << 20) + 1));
        var model = await Hash();
        Assert.Equal(1 << 20, model.Metainfo.PieceLength);
        Assert.Equal(4, model.Metainfo.Pieces);
    }

    [Fact]
    public async Task Hash_Progress_GrowsToTheTotal()
    {
        _folder.Write("a", NaiveTorrent.CreateContent(1, 20 * K));
        _folder.Write("b", NaiveTorrent.CreateContent(1, (3 * K) + 1));
        var seen = new List<FileHashProgress>();
        await new ModelHasher(2).HashAsync(ModelFolderScanner.Run(_folder.Root), "n", new Sink(seen.Add), K);
        Assert.Equal(seen.OrderBy(p => p.Bytes), seen);
        Assert.Equal((23 * K) + 1, seen[^1].Bytes);
        Assert.All(seen, p => Assert.Equal((23 * K) + 1, p.TotalBytes));
    }

    [Fact]
    public async Task Hash_FileChangedSinceTheScan_NamesIt()
    {
        _folder.Write("a", NaiveTorrent.CreateContent(1, 3 * K));
        var path = _folder.Write("b", NaiveTorrent.CreateContent(2, 3 * K));
        var scan = ModelFolderScanner.Run(_folder.Root);
        File.WriteAllBytes(path, NaiveTorrent.CreateContent(3, 3 * K));
        await AssertChangeDetectedAsync(scan, path, null);
    }

    [Fact]
    public async Task Hash_FileDeletedSinceTheScan_NamesIt()
    {
        _folder.Write("a", [1]);
        var path = _folder.Write("b", [2]);
        var scan = ModelFolderScanner.Run(_folder.Root);
        File.Delete(path);
        await AssertChangeDetectedAsync(scan, path, null);
    }

    [Theory]
    [InlineData("grow")]
    [InlineData("shrink")]
    [InlineData("rewrite")]
    [InlineData("replace")]
    [InlineData("delete")]
    public async Task Hash_FileChangedWhileItIsRead_NamesIt(string how)
    {
        // With one worker and few buffers, the reader is far from the end of the file at the first progress report.
        var path = _folder.Write("w", NaiveTorrent.CreateContent(1, 200 * K));
        var scan = ModelFolderScanner.Run(_folder.Root);
        var changed = false;
        await AssertChangeDetectedAsync(scan, path, new Sink(_ =>
        {
            if (changed) return;
            changed = true;
            Change(path, how);
        }));
    }

    [Fact]
    public async Task Hash_Cancelled_EndsWithoutAResult()
    {
        _folder.Write("w", NaiveTorrent.CreateContent(1, 200 * K));
        using var cancellation = new CancellationTokenSource();
        var sink = new Sink(_ => cancellation.Cancel());
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            new ModelHasher(1)
                .HashAsync(ModelFolderScanner.Run(_folder.Root), "n", sink, K, cancellation: cancellation.Token));
    }

    [Fact]
    public async Task Hash_ProgressThatThrows_IsNotSwallowed()
    {
        _folder.Write("w", NaiveTorrent.CreateContent(1, 200 * K));
        var sink = new Sink(_ => throw new InvalidOperationException("a bug"));
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            new ModelHasher(2).HashAsync(ModelFolderScanner.Run(_folder.Root), "n", sink, K));
    }

    [Fact]
    public async Task Hash_OfALinkToAHungDisk_Fails_AndBlamesOnlyThatDisk()
    {
        var (own, other) = (Disk.Of(_folder.Path("own")), Disk.Of(_folder.Path("other")));
        var (link, target) = (Path.Combine(own.Folder, "b"), Path.Combine(other.Folder, "b"));
        _folder.Write(Path.Combine(own.Folder, "a"), new byte[3 * K]);
        _folder.Write(target, new byte[3 * K]);
        File.CreateSymbolicLink(link, target);
        var scan = ModelFolderScanner.Run(own.Folder, new([], []) { FollowsAllLinks = true });
        var (responds, reads) = (new TaskCompletionSource(), 0);
        other.BeforeAccess = _ =>
        {
            if (++reads != 2) return;
            other.ReportHang(responds.Task);
            responds.Task.Wait();
        };

        await Assert.ThrowsAsync<VolumeNotRespondingException>(
            () => new ModelHasher(2) { UsesDiskTimeouts = true }.HashAsync(scan, "n", null, K));

        Assert.False(own.IsHung);
        responds.SetResult();
    }

    private async Task AssertMatchesReferenceAsync((string Path, byte[] Content)[] files, int pieceLength, int workers)
    {
        var root = _folder.Path(Guid.NewGuid().ToString("N"));
        foreach (var (path, content) in files) _folder.Write(Path.Combine(root, path), content);
        var (expected, bytes) = NaiveTorrent.Build("name", pieceLength, files);
        var result = await new ModelHasher(workers).HashAsync(ModelFolderScanner.Run(root), "name", null, pieceLength);
        Assert.Equal(expected.Metainfo!.InfoHashV2, result.Metainfo.InfoHashV2);
        Assert.Equal(bytes, result.MetainfoBytes.ToArray());
        var contents = files.ToDictionary(f => f.Path, f => f.Content);
        Assert.All(result.Manifest.Files, f =>
            Assert.Equal(new Hash256(SHA256.HashData(contents[f.Path])), f.Sha256));
        Assert.Null(result.Manifest.FindMismatch(result.Metainfo));
        Assert.Equal(files.Sum(f => (long)f.Content.Length), result.Bytes);
    }

    private Task<HashedModel> Hash() => new ModelHasher().HashAsync(ModelFolderScanner.Run(_folder.Root), "n");

    private static async Task AssertChangeDetectedAsync(
        FolderScanResult scan, string path, IProgress<FileHashProgress>? progress)
    {
        var error = await Assert.ThrowsAsync<CommandException>(
            () => new ModelHasher(1).HashAsync(scan, "n", progress, K));
        Assert.Equal((ExitCode.VerificationFailed, "changed"), (error.ExitCode, error.Code.ToName()));
        Assert.Contains($"'{path}' changed", error.Message, StringComparison.Ordinal);
    }

    private static void Change(string path, string how)
    {
        switch (how)
        {
            case "grow": File.AppendAllText(path, "x"); break;
            case "shrink": File.WriteAllBytes(path, [1]); break;
            case "rewrite": Rewrite(path); break;
            case "replace":
                File.Copy(path, path + "2");
                File.Move(path + "2", path, overwrite: true);
                break;
            default: File.Delete(path); break;
        }
    }

    private static void Rewrite(string path)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.Write([1, 2, 3]);
    }

    private sealed class Sink(Action<FileHashProgress> report) : IProgress<FileHashProgress>
    {
        public void Report(FileHashProgress value) => report(value);
    }
}
