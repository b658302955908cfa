using System.Globalization;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Tests.Node.Storage.Scrub;

public sealed class DiskReaderThreadTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Work_KeepsTheCpuPriority_SoThatItCannotStallAGarbageCollection(bool idle)
    {
        var niceness = ReadNiceness();
        using var thread = new DiskReaderThread("test", idle);

        Assert.Equal(niceness, await thread.RunAsync(ReadNiceness));
    }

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

    [Theory]
    [InlineData(true, ScrubSyscalls.IdleClass)]
    [InlineData(false, ScrubSyscalls.LowestBestEffort)]
    public async Task IoPriority_IsLowOnlyDuringWork_SoThatNewPoolThreadsDoNotInheritIt(bool idle, int expected)
    {
        var normal = ScrubSyscalls.GetIoPriority();
        using var thread = new DiskReaderThread("test", idle);

        var (id, during) = await thread.RunAsync(() => (ReadThreadId(), ScrubSyscalls.GetIoPriority()));

        Assert.Equal(expected, during);
        Assert.Equal(normal, ScrubSyscalls.GetIoPriority(id));
        await Assert.ThrowsAsync<IOException>(() => thread.RunAsync<int>(() => throw new IOException()));
        Assert.Equal(normal, ScrubSyscalls.GetIoPriority(id));
    }

    private static int ReadThreadId() => int.Parse(ReadStat().Split(' ')[0], CultureInfo.InvariantCulture);

    // Field 19 in proc_pid_stat(5). The thread's name, field 2, may contain spaces.
    private static string ReadNiceness() => ReadStat().Split(") ")[^1].Split(' ')[19 - 3];

    private static string ReadStat() => File.ReadAllText("/proc/thread-self/stat");
}
