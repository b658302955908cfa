using System.Net;
using WeightSwarm.Torrent.Engine;

namespace WeightSwarm.Tests.Torrent.Engine;

public sealed class ListenEndpointResolverTests
{
    [Theory]
    [InlineData("127.0.0.1:0")]
    [InlineData("127.0.0.1:4711")]
    [InlineData("0.0.0.0:4711")]
    public void ResolveWildcardPort_AddressOrPortGiven_ChangesNothing(string listen) =>
        Assert.Equal(IPEndPoint.Parse(listen), ListenEndpointResolver.ResolveWildcardPort(IPEndPoint.Parse(listen)));

    [Fact]
    public void ResolveWildcardPort_AllAddressesAndAnyPort_ChoosesThePort()
    {
        var listen = ListenEndpointResolver.ResolveWildcardPort(new IPEndPoint(IPAddress.Any, 0));

        Assert.Equal(IPAddress.Any, listen.Address);
        Assert.NotEqual(0, listen.Port);
    }
}
