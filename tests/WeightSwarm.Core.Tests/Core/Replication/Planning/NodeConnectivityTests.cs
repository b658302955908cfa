using Google.Protobuf;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Selection;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Planning;

public sealed class NodeConnectivityTests
{
    private const int Server = 9;

    private static SwarmFixture CreateHomes(bool relays = false) => new SwarmFixture().WithCopies(2)
        .With(Model(0, slices: 1)).Nodes(1, 3).BehindNat(usesRelays: true, 1, 2, 3).Server(Server, relays);

    private static bool CanConnect(SwarmFixture swarm, int one, int other, int[]? ipv6 = null, int[]? peers = null)
    {
        var record = new V1.Node
        {
            Endpoints = { new V1.Endpoint { Ip = ByteString.CopyFrom(new byte[16]), Ipv6GossipPort = 6890 } },
        };
        var connectivity = new NodeConnectivity(
            swarm.SeenBy(1), (ipv6 ?? []).Select(n => KeyValuePair.Create(Id(n), record)), (peers ?? []).Select(Id));
        var result = connectivity.CanConnect(Id(one), Id(other));
        Assert.Equal(result, connectivity.CanConnect(Id(other), Id(one)));
        return result;
    }

    private static PlacementFailure? FindFailure(SwarmFixture swarm)
    {
        var view = swarm.SeenBy(1);
        return new UnplaceableSliceFinder(view, Now).Find(view.Models[0]);
    }

    [Fact]
    public void CanConnect_NeedsOnlyOneDialableNode()
    {
        Assert.True(CanConnect(CreateHomes(), 2, Server));
        Assert.False(CanConnect(CreateHomes(), 1, 2));
        Assert.False(CanConnect(CreateHomes(), Server, 77));
    }

    [Fact]
    public void IPv6_MustBeDialableOnBothSides()
    {
        Assert.True(CanConnect(CreateHomes(), 2, 3, ipv6: [2, 3]));
        Assert.False(CanConnect(CreateHomes(), 2, 3, ipv6: [1, 3]));
    }

    [Fact]
    public void CanConnect_OpenStream_CountsOnlyForItsTwoEnds()
    {
        Assert.True(CanConnect(CreateHomes(), 1, 2, peers: [2, 3]));
        Assert.False(CanConnect(CreateHomes(), 2, 3, peers: [2, 3]));
        Assert.False(CanConnect(CreateHomes(), 1, 3, peers: [2]));
    }

    [Fact]
    public void Relay_MustBeOnline_AndUsedByBoth()
    {
        Assert.True(CanConnect(CreateHomes(relays: true), 2, 3));
        Assert.False(CanConnect(CreateHomes(relays: true).BehindNat(usesRelays: false, 3), 2, 3));
        Assert.False(CanConnect(CreateHomes().Server(Server, relays: true, absentMs: 5_000), 2, 3));
    }

    [Fact]
    public void Placement_WithoutPathToAHolder_IsExplained()
    {
        Assert.Equal(
            new PlacementFailure("of 3 other nodes, 2 cannot reach any copy, 1 donates no space", true, false),
            FindFailure(CreateHomes().Holds(1, 0)));
        Assert.Null(FindFailure(CreateHomes(relays: true).Holds(1, 0)));
        Assert.Null(FindFailure(CreateHomes().Node(4).Holds(1, 0)));
    }

    [Fact]
    public void Fetch_WithoutPathToAHolder_IsStalled()
    {
        Assert.Equal(
            "of 3 other nodes, 2 cannot reach any copy, 1 donates no space",
            FindFailure(CreateHomes().Holds(1, 0).Claims(2, 0))?.Text);
        Assert.Null(FindFailure(CreateHomes(relays: true).Holds(1, 0).Claims(2, 0)));
        Assert.Null(FindFailure(CreateHomes().Node(4).Holds(1, 0).Claims(4, 0)));
    }
}
