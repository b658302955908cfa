using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class AbsenceHistoryStoreTests : IDisposable
{
    private const long Hour = 3_600_000, Evening = 1_800_000_000_000;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory();

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public void NightBetweenTwoRuns_IsLearntAndKept()
    {
        Assert.Equal(0, Run(Evening));
        Assert.Equal(15 * Hour, Run(Evening + 12 * Hour));
        Assert.Equal(15 * Hour, Run(Evening + 12 * Hour + 1000));
    }

    private long Run(long unixMs)
    {
        using var store = NodeStore.Open(_folder.FullName, new SleepAwareTimeProvider());
        store.Absences.Observe(unixMs);
        return store.Absences.UsualMs;
    }
}
