using System.Net;
using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public sealed class SecretLoopbackAddressTests
{
    [Fact]
    public void RemoveFrom_Loopback_LeavesEveryOtherAddress()
    {
        var ranges = SecretLoopbackAddress.RemoveFrom(IPNetwork.Parse("127.0.0.0/8")).ToList();

        Assert.DoesNotContain(ranges, range => range.Contains(SecretLoopbackAddress.Value));
        Assert.Contains(ranges, range => range.Contains(IPAddress.Loopback));
        Assert.Equal((1 << 24) - 1, ranges.Sum(range => 1 << (32 - range.PrefixLength)));
    }

    [Theory]
    [InlineData("10.0.0.0/8")]
    [InlineData("::/80")]
    public void RemoveFrom_AnotherRange_KeepsIt(string range) =>
        Assert.Equal(IPNetwork.Parse(range), Assert.Single(SecretLoopbackAddress.RemoveFrom(IPNetwork.Parse(range))));
}
