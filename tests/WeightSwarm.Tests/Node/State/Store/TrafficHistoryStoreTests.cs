using Microsoft.Extensions.Time.Testing;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class TrafficHistoryStoreTests : IDisposable
{
    // A page and its header in the write-ahead log.
    private const int FrameBytes = 4096 + 24;

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void ChangeOfOneHour_WritesOnePage_AndIsKept()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UnixEpoch.AddHours(300));
        using var database = Database.Open(_folder.At("state.db"));
        var history = new TrafficHistoryStore(database, time);
        history.Save();
        var before = new FileInfo(_folder.At("state.db-wal")).Length;

        history.Add(up: 1, down: 2);
        history.Save();

        Assert.Equal(before + FrameBytes, new FileInfo(_folder.At("state.db-wal")).Length);
        Assert.Equal(new HourlyTraffic(300, 1, 2), new TrafficHistoryStore(database, time).Find(300));
    }
}
