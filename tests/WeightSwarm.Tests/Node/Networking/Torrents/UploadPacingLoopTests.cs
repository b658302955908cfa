using System.Net;
using WeightSwarm.Node.Networking.Torrents;

namespace WeightSwarm.Tests.Node.Networking.Torrents;

public sealed class UploadPacingLoopTests
{
    [Theory]
    [InlineData("127.0.0.1", 20, true)]
    [InlineData("192.168.1.7", 1_500, true)]
    [InlineData("100.64.0.7", 15_000, false)]
    [InlineData("45.10.1.2", 100, false)]
    public void OnlyNearbyPrivatePeers_AreExempt(string peer, long minRttUs, bool isExempt) =>
        Assert.Equal(isExempt, UploadPacingLoop.IsLocal(IPAddress.Parse(peer), minRttUs));
}
