using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class DiskReaderShutdownTests
{
    /// <summary>The second call stands for the end of the first, which the thread can overtake.</summary>
    [Fact]
    public async Task Dispose_AfterTheThreadHasEnded_DoesNotThrow()
    {
        var reader = new DiskReaderThread("test", idle: false);
        var thread = await reader.RunAsync(() => Thread.CurrentThread);
        reader.Dispose();
        Assert.True(thread.Join(TimeSpan.FromMinutes(1)));

        Assert.Null(Record.Exception(reader.Dispose));
    }
}
