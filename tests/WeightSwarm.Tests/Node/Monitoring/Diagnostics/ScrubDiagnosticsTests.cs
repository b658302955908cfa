using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.Monitoring.Diagnostics;

public sealed class ScrubDiagnosticsTests
{
    private const long Day = 86_400_000, Now = 1_800_000_000_000;

    private static readonly LocalModelKey _key = new(Hash256.Compute("model"u8), "/srv");

    [Theory]
    [InlineData(1, null, false)]
    [InlineData(35, null, false)]
    [InlineData(37, null, true)]
    [InlineData(400, 20L, false)]
    [InlineData(400, 60L, true)]
    [InlineData(-400, 60L, true)]
    public void Slice_OverdueByADay_IsReported(long verifiedDays, long? readDays, bool isReported)
    {
        var read = new SliceScrubTime(
            _key, 0, Now - verifiedDays * Day, readDays is { } days ? Now - days * Day : null);
        var found = ScrubDiagnostics.FindOverdue([read], _ => "org/model", TimingProfile.Real.ScrubMs, Now).ToList();
        Assert.Equal(isReported ? 1 : 0, found.Count);
        if (isReported)
            Assert.Contains($"org/model was last read {readDays ?? verifiedDays} days ago", found[0].Text,
                StringComparison.Ordinal);
    }
}
