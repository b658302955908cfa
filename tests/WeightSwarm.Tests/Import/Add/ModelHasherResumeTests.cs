using WeightSwarm.Core.Common.Values;
using WeightSwarm.Import.Add.Hashing;
using WeightSwarm.Import.Add.Scanning;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Core.Content.Models;

namespace WeightSwarm.Tests.Import.Add;

/// <summary>Interrupted hashing resumes, but never reuses the hashes of a changed file.</summary>
public sealed class ModelHasherResumeTests : IDisposable
{
    private const int K = 16384;

    private readonly TempFolder _folder = new();
    private readonly TempFolder _state = new();
    private readonly NodeStore _store;
    private readonly string _a, _b;

    public ModelHasherResumeTests()
    {
        _store = NodeStore.Open(_state.Root, TimeProvider.System);
        _a = _folder.Write("a", NaiveTorrent.CreateContent(1, (5 * K) + 3));
        _b = _folder.Write("b", NaiveTorrent.CreateContent(2, 40 * K));
        _folder.Write("c", []);
    }

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
        _state.Dispose();
    }

    [Fact]
    public async Task Hash_AfterACancelledRun_ReadsOnlyTheRest()
    {
        await HashAndCancelAsync();
        // If the file were read again, its real hash would replace the forged one.
        var forged = GetSavedFile(_a) with { Sha256 = Hash256.Compute("forged"u8) };
        _store.ImportHashes.Save(new ImportHashCacheKey("n", 2 * K, true), [forged]);
        var model = await Hash("n");
        Assert.Equal(forged.Sha256, model.Manifest.Files[0].Sha256);
        Assert.Equal(forged.Bytes, model.ReusedBytes);
    }

    [Fact]
    public async Task Hash_AfterACancelledRun_GivesTheSameTorrent()
    {
        var expected = await Hash("n", useStore: false);
        await HashAndCancelAsync();
        var resumed = await Hash("n");
        Assert.True(resumed.ReusedBytes > 0);
        Assert.Equal(expected.MetainfoBytes.ToArray(), resumed.MetainfoBytes.ToArray());
        Assert.Equal(expected.Manifest.Hash, resumed.Manifest.Hash);
    }

    [Fact]
    public async Task Hash_AllHashesSaved_ReadsNothing()
    {
        var first = await Hash("n");
        var second = await Hash("n");
        Assert.Equal((0, first.Bytes), (first.ReusedBytes, second.ReusedBytes));
        Assert.Equal(first.MetainfoBytes.ToArray(), second.MetainfoBytes.ToArray());
    }

    [Theory]
    [InlineData("bytes")]
    [InlineData("touch")]
    [InlineData("replace")]
    [InlineData("same time")]
    public async Task Hash_ChangedFile_IsReadAgain(string how)
    {
        await HashAndCancelAsync();
        var stamp = File.GetLastWriteTimeUtc(_a);
        if (how == "touch") File.SetLastWriteTimeUtc(_a, stamp.AddSeconds(1));
        else if (how == "replace") Replace(_a);
        else File.WriteAllBytes(_a, NaiveTorrent.CreateContent(3, (5 * K) + 3));
        if (how == "same time") File.SetLastWriteTimeUtc(_a, stamp);
        var expected = await Hash("n", useStore: false);
        var resumed = await Hash("n");
        Assert.Equal(expected.MetainfoBytes.ToArray(), resumed.MetainfoBytes.ToArray());
        Assert.Equal(0, resumed.ReusedBytes);
    }

    [Fact]
    public async Task Hash_UnderAnotherName_ReadsEverything()
    {
        await HashAndCancelAsync();
        Assert.Equal(0, (await Hash("other")).ReusedBytes);
    }

    [Fact]
    public async Task Hash_SavedLayerOfWrongSize_ReadsTheFile()
    {
        var expected = await Hash("n");
        _store.ImportHashes.Save(
            new ImportHashCacheKey("n", 2 * K, true), [GetSavedFile(_a) with { Layer = new byte[32] }]);
        var again = await Hash("n");
        Assert.Equal(expected.MetainfoBytes.ToArray(), again.MetainfoBytes.ToArray());
        Assert.Equal(40 * K, again.ReusedBytes);
    }

    /// <summary>
    /// Cancels a run midway. A single thread hashes the files in order, so a is finished when b is half done.
    /// </summary>
    private async Task HashAndCancelAsync()
    {
        using var cancellation = new CancellationTokenSource();
        var sink = new Sink(progress =>
        {
            if (progress.Bytes >= 25 * K) cancellation.Cancel();
        });
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => new ModelHasher(1).HashAsync(
            ModelFolderScanner.Run(_folder.Root), "n", sink, 2 * K, _store.ImportHashes, cancellation.Token));
        Assert.DoesNotContain(
            _store.ImportHashes.Load(new ImportHashCacheKey("n", 2 * K, true)), file => file.Path == _b);
    }

    private CachedFileHashes GetSavedFile(string path) =>
        _store.ImportHashes.Load(new ImportHashCacheKey("n", 2 * K, true)).Single(file => file.Path == path);

    private Task<HashedModel> Hash(string name, bool useStore = true) => new ModelHasher(2).HashAsync(
        ModelFolderScanner.Run(_folder.Root), name, null, 2 * K, useStore ? _store.ImportHashes : null);

    private static void Replace(string path)
    {
        var stamp = File.GetLastWriteTimeUtc(path);
        File.Copy(path, path + "2");
        File.SetLastWriteTimeUtc(path + "2", stamp);
        File.Move(path + "2", path, overwrite: true);
    }

    private sealed class Sink(Action<FileHashProgress> report) : IProgress<FileHashProgress>
    {
        public void Report(FileHashProgress value) => report(value);
    }
}
