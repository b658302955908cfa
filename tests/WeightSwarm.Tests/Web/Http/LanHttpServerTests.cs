using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Http;

public class LanHttpServerTests
{
    [Theory]
    [InlineData("192.168.1.5")]
    [InlineData("[fd00::5]")]
    [InlineData("nas")]
    [InlineData("nas.local")]
    [InlineData("NAS.home.arpa")]
    [InlineData("nas.physics.example.edu")]
    public void LocalHostName_IsAccepted(string host) =>
        Assert.True(LanHttpServer.IsLocalHostName(host, "nas.physics.example.edu"));

    [Theory]
    [InlineData("")]
    [InlineData("example.com")]
    [InlineData("nas.example.com")]
    [InlineData("local.example.com")]
    public void PublicHostName_IsRejected(string host) =>
        Assert.False(LanHttpServer.IsLocalHostName(host, "nas.physics.example.edu"));
}
