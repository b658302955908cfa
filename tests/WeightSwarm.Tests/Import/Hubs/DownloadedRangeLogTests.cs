using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Import.Hubs;

/// <summary>Tests the download progress that survives a crash.</summary>
public sealed class DownloadedRangeLogTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Reopen_KeepsEntries_ExceptTruncatedOrForgottenOnes()
    {
        var path = _folder.At("ranges");
        var first = new DownloadedRangeLog(path);
        first.Add(0, 0);
        first.Add(1, 0);
        first.Add(1, 12);
        first.Forget(0);
        // This truncated line is longer than the one that overwrites it.
        File.AppendAllText(path, "10002 1");
        new DownloadedRangeLog(path).Add(0, 3);
        for (var run = 0; run < 2; run++)
        {
            var log = new DownloadedRangeLog(path);
            Assert.Equal(
                [(0, 3), (1, 0), (1, 12)],
                from file in Enumerable.Range(0, 4)
                from range in Enumerable.Range(0, 20)
                where log.Contains(file, range)
                select (file, range));
        }
    }
}
