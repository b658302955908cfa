using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Tests.Core.Replication.Planning.Counting;

public sealed class HealthReportTests
{
    [Theory]
    [InlineData(0, 1, Risk.Lost)]
    [InlineData(1, 1, Risk.Safe)]
    [InlineData(1, 2, Risk.Critical)]
    [InlineData(2, 2, Risk.Safe)]
    [InlineData(2, 3, Risk.Thin)]
    [InlineData(2, 4, Risk.Endangered)]
    [InlineData(2, 5, Risk.Endangered)]
    [InlineData(3, 5, Risk.Thin)]
    [InlineData(5, 5, Risk.Safe)]
    [InlineData(9, 5, Risk.Safe)]
    [InlineData(0, 5, Risk.Lost)]
    public void GetRisk_MatchesTheExamples(int copies, int target, Risk risk) =>
        Assert.Equal(risk, HealthReport.GetRisk(copies, target));

    [Fact]
    public void FromView_UsesTheWorstSlice()
    {
        var view = new SwarmFixture().WithCopies(3).With(SwarmFixture.Model(0, 3)).With(SwarmFixture.Model(1, 1))
            .Nodes(1, 4)
            .Holds(1, 0, 1, 2).Holds(2, 0, 2).Holds(3, 0).Node(3, absentMs: 5_000).Claims(4, 1).Claims(4, 2)
            .SeenBy(1);
        var report = HealthReport.FromView(view, SwarmFixture.Now);
        var first = report.Models[0];
        Assert.Equal((1, 0, 1, 1, Risk.Critical),
            (first.Counted, first.Fetching, first.Online, first.WorstSlice, first.Risk));
        Assert.Equal(Risk.Lost, report.Models[1].Risk);
        Assert.Equal((1, 1, 0), (report.Count(Risk.Critical), report.Count(Risk.Lost), report.Count(Risk.Safe)));
    }

    [Fact]
    public void FromView_ClaimsOnEverySlice_ReportsTheMinimum()
    {
        var view = new SwarmFixture().WithCopies(4).With(SwarmFixture.Model(0, 2)).Nodes(1, 4).Holds(1, 0, 1)
            .Claims(2, 0).Claims(3, 0).Claims(2, 1).SeenBy(1);
        Assert.Equal(1, HealthReport.FromView(view, SwarmFixture.Now).Models[0].Fetching);
    }
}
