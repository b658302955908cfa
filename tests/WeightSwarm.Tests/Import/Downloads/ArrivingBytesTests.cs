using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Import.Downloads;

/// <summary>Tests how a download's bytes are written, hashed and saved while they arrive.</summary>
public sealed class ArrivingBytesTests : IDisposable
{
    private const int RangeBytes = (int)DownloadedRangeLog.RangeBytes, Bytes = RangeBytes + 3_000_000;

    private static readonly byte[] _content = CreateContent();

    private readonly TempFolder _root = new();
    private readonly HubModel _model;
    private readonly ModelDownloadFolder _folder;
    private readonly WrittenRanges _written;

    public ArrivingBytesTests()
    {
        _model = new("org/m", "c", [], "", false, [new("w.bin", Bytes, $"{Hash256.Compute(_content)}", "")]);
        _folder = new ModelDownloadFolder(_root.At("download"));
        Directory.CreateDirectory(_folder.Files);
        using (var file = File.Create(FilePath)) file.SetLength(Bytes);
        _written = new WrittenRanges(_model, _folder);
    }

    private string FilePath => _folder.Locate("w.bin");

    public void Dispose() => _root.Dispose();

    [Fact]
    public async Task File_IsHashedBeforeItsLastByte_AndNotReadAgain()
    {
        using var database = Database.Open(_root.At("state.db"));
        var cache = new ImportHashCache(database, TimeProvider.System);
        var key = new ImportHashCacheKey("m", 1 << 20, Padded: false);
        var (reachedEnd, completed) = (new TaskCompletionSource(), new TaskCompletionSource());
        var growing = new GrowingFile(
            (offset, bytes) =>
            {
                if (offset + bytes == Bytes) reachedEnd.SetResult();
                return _written.WaitAsync(0, new ByteRange(offset, offset + bytes - 1), CancellationToken.None);
            },
            completed.Task);
        using (var verifier = new DownloadVerifier(cache, key))
        {
            var verifying = verifier.VerifyAsync(_model.Files[0], FilePath, growing, CancellationToken.None);
            await WriteAsync(RangeBytes, Bytes - 1);
            await WriteAsync(0, RangeBytes);
            await reachedEnd.Task;
            await WriteAsync(Bytes - 1, Bytes);
            completed.SetResult();
            Assert.Null(await verifying);
        }

        var scan = ModelFolderScanner.Run(_folder.Files);
        var reused = await new ModelHasher().HashAsync(scan, "m", pieceLength: key.PieceLength, hashCache: cache);
        var read = await new ModelHasher().HashAsync(scan, "m", pieceLength: key.PieceLength);
        Assert.Equal(Bytes, reused.ReusedBytes);
        Assert.Equal(read.Metainfo.InfoHashV2, reused.Metainfo.InfoHashV2);
    }

    [Fact]
    public async Task PartsOfRanges_OutlastTheAttempt_OnlyOnceTheyAreSaved()
    {
        await WriteAsync(0, 1_234);
        await WriteAsync(RangeBytes, Bytes);
        Assert.Equal([0, RangeBytes], ListFirstMissingAfterRestart());

        await _written.SaveAsync();
        await WriteAsync(1_234, 5_000);

        Assert.Equal([1_234, Bytes], ListFirstMissingAfterRestart());
    }

    [Fact]
    public async Task FailedFlush_IsNotMadeGoodByALaterOne()
    {
        await WriteAsync(0, 1_234);
        Disk.Of(_root.Root).BeforeAccess = _ => throw new IOException("injected", Errno.NoSpace);
        await Assert.ThrowsAnyAsync<IOException>(() => _written.SaveAsync());
        Disk.Of(_root.Root).BeforeAccess = null;

        await _written.SaveAsync();

        Assert.Equal([0, RangeBytes], ListFirstMissingAfterRestart());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task SmallFiles_AreLoggedTogether_UnlessTheirFlushFails(bool fails)
    {
        var model = _model with { Files = [.. Enumerable.Range(0, 20).Select(n => new HubFile($"{n}", 1, "", ""))] };
        var written = new WrittenRanges(model, _folder);
        foreach (var (index, file) in model.Files.Index())
        {
            await File.WriteAllBytesAsync(_folder.Locate(file.Path), [1]);
            written.Advance(index, 1);
        }
        if (fails)
        {
            Disk.Of(_root.Root).BeforeAccess = _ => throw new IOException("injected", Errno.NoSpace);
            await Assert.ThrowsAnyAsync<IOException>(() => written.SaveAsync());
            Disk.Of(_root.Root).BeforeAccess = null;
        }

        await written.SaveAsync();

        var log = new DownloadedRangeLog(_folder.Ranges);
        Assert.All(Enumerable.Range(0, 20), file => Assert.Equal(!fails, log.Contains(file, 0)));
    }

    [Fact]
    public async Task ResponseFromTheStart_WritesOnlyTheMissingBytes()
    {
        await WriteAsync(0, 1_234);
        await WriteAsync(RangeBytes, RangeBytes + 99);

        Assert.Equal(Bytes - 1_234 - 99, await WriteAsync(0, Bytes));
        Assert.Equal(Hash256.Compute(_content), Hash256.Compute(await File.ReadAllBytesAsync(FilePath)));
    }

    [Fact]
    public async Task WaitForAnAbandonedFile_IsCancelled()
    {
        var waiting = _written.WaitAsync(0, new ByteRange(0, 9), CancellationToken.None);
        await WriteAsync(0, 9);

        _written.Abandon(0);

        await Assert.ThrowsAsync<OperationCanceledException>(() => waiting);
    }

    private static byte[] CreateContent()
    {
        var content = new byte[Bytes];
        new Random(1).NextBytes(content);
        return content;
    }

    private long[] ListFirstMissingAfterRestart()
    {
        var reopened = new WrittenRanges(_model, _folder);
        return [reopened.GetMissing(0, 0).First, reopened.GetMissing(0, 1).First];
    }

    /// <summary>Writes as one response would, in blocks that fit no boundary. Returns the new bytes.</summary>
    private async Task<int> WriteAsync(int first, int end)
    {
        const int BlockBytes = 70_001;
        await using var writer = new DownloadFileWriter(0, FilePath, _written);
        var added = 0;
        for (var at = first; at < end; at += BlockBytes)
            added += await writer.WriteAsync(_content.AsMemory(at, Math.Min(BlockBytes, end - at)), at);
        return added;
    }
}
