using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Cluster.Membership;

public sealed class SubnetMemberLimiterTests
{
    [Theory]
    [InlineData(SubnetMemberLimiter.MaxPerSubnet, 0, true)]
    [InlineData(SubnetMemberLimiter.MaxPerSubnet, 1, false)]
    [InlineData(SubnetMemberLimiter.MaxPerSubnet - 1, 0, false)]
    public void IsFilledBy_NeedsAFullRangeOfSelectedMembers(int members, int unselected, bool isFilled)
    {
        var limiter = new SubnetMemberLimiter();
        IPAddress[] addresses = [IPAddress.Parse("203.0.113.1")];
        for (var node = 1; node <= members; node++) limiter.Join(SwarmFixture.Id(node), addresses, isObserved: true);

        Assert.Equal(
            isFilled, limiter.IsFilledBy(node => node != SwarmFixture.Id(unselected), addresses, isObserved: true));
    }
}
