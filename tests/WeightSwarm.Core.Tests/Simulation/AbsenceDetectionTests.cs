using WeightSwarm.Simulation.Reports;
using WeightSwarm.Simulation.Scenarios;

namespace WeightSwarm.Tests.Simulation;

/// <summary>
/// Failure detection targets over one day. For longer runs: tests/simulate run detect-loss, detect-starved.
/// </summary>
public sealed class AbsenceDetectionTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    [Trait("takes", "medium")]
    public void DeadNodes_AreDetectedWithinFourMinutes_WithoutFalsePositives(int starvedPercent)
    {
        var result = Runner.Run(new AbsenceDetection("detect-day", 1, 50, starvedPercent), 1, 20);
        Assert.Null(result.Failure);
        Assert.InRange(result.Figures["deaths"], 12, 13);
        Assert.InRange(result.Figures["detected p50 s"], 60, 240);
        Assert.InRange(result.Figures["detected p99 s"], 60, 240);
        Assert.Equal(0, result.Figures["not detected in 20 min"]);
        Assert.Equal(0, result.Figures["false absences of well nodes"]);
        Assert.Equal(0, result.Figures["false absences of starved nodes"]);
    }
}
