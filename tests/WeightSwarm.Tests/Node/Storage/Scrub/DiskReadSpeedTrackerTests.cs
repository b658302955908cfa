using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class DiskReadSpeedTrackerTests
{
    private const long MiB = 1 << 20;

    private readonly DiskReadSpeedTracker _speed = new();

    [Fact]
    public void Speed_IsReportedAfterEnoughReads_AndTracksChanges()
    {
        RecordReads(pieces: 15, MiB, ms: 1000);
        Assert.Empty(_speed.All);
        RecordReads(pieces: 1, MiB, ms: 1000);
        Assert.Equal(("/disk", MiB), Assert.Single(_speed.All));
        RecordReads(pieces: 1000, MiB, ms: 10);
        Assert.InRange(Assert.Single(_speed.All).BytesPerSecond, 90 * MiB, 100 * MiB);
    }

    [Fact]
    public void SmallPieces_AreIgnored()
    {
        RecordReads(pieces: 10_000, 16 * 1024, ms: 20);
        Assert.Empty(_speed.All);
    }

    private void RecordReads(int pieces, long bytes, long ms)
    {
        for (var n = 0; n < pieces; n++) _speed.Add("/disk", bytes, ms);
    }
}
