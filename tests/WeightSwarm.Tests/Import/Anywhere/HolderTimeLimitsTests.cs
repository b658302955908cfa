using System.Net;
using WeightSwarm.Import.Anywhere.Searching;

namespace WeightSwarm.Tests.Import.Anywhere;

/// <summary>A slow address neither holds up the first search nor stays excluded.</summary>
public sealed class HolderTimeLimitsTests
{
    [Fact]
    public void TryBegin_AfterATimeout_GivesLongerButIsWaitedForOnlyOnce()
    {
        var (limits, address) = (new HolderTimeLimits(), IPEndPoint.Parse("45.1.1.1:6890"));

        Assert.Equal(TimeSpan.FromSeconds(15), limits.TryBegin(address));
        Assert.Null(limits.TryBegin(address));
        Assert.Equal(HolderStatus.Slow, limits.End(address, HolderStatus.Slow));
        Assert.Equal(TimeSpan.FromMinutes(2), limits.TryBegin(address));
        Assert.Equal(HolderStatus.Silent, limits.End(address, HolderStatus.Slow));
    }
}
