using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Tests.Core.Protocol.Records;

namespace WeightSwarm.Tests.Core.Replication.Planning;

public sealed class UnavailableVolumeClockTests
{
    [Theory]
    [InlineData(1_000, 2)]
    [InlineData(365 * TestRecords.Day, 1)]
    public void Volume_UnavailableSinceAFutureDate_CountsOnlyWithinTheClockSkew(long aheadMs, int copies)
    {
        var view = new SwarmFixture().WithCopies(3).Nodes(1, 2).With(SwarmFixture.Model(1, slices: 1))
            .Holds(1, 0).HoldsAway(2, -aheadMs, 0).SeenBy(1);

        Assert.Equal(copies, ModelHealthReport.FromView(view, SwarmFixture.Now).Models.Single().Counted);
    }
}
