using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Gossip;

namespace WeightSwarm.Tests.Node.Networking;

/// <summary>Pins what this version sends but never reads, because version 0.7 does.</summary>
public sealed class Version07RequestTests
{
    [Fact]
    public void Search_AcceptsAGateway() => Assert.True(FinderClient.CreateQuery("org/model", "").AcceptsGateway);

    [Fact]
    public void Listener_NamesItsHeaderAsBefore() =>
        Assert.Equal("weightswarm-membership", OutboundGossipCall.ProofHeader);
}
