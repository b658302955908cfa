using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Planning;
using WeightSwarm.Core.Replication.Planning.Selection;

namespace WeightSwarm.Tests.Core.Replication.Planning;

/// <summary>Revisions that share weight files go to the same nodes, unless that would cost safety.</summary>
public sealed class SharedFilePlacementTests
{
    private const long GB = SwarmFixture.Gigabyte, Shard = 4_300_000_000;
    private const string Name = "lab/model";

    private static List<ManifestFile> CreateShards(int first, int count) => [.. Enumerable.Range(first, count)
        .Select(number => new ManifestFile($"{number}", Shard, default, SwarmFixture.Id(number).Hash))];

    private static RevisionNetwork CreateNetwork(int seed, long capacity = 1000 * GB) =>
        new(seed, 1 << 30, 0, capacity, capacity, capacity);

    /// <summary>Returns networks with two copies of a model of ten shards, each with its largest holder.</summary>
    private static IEnumerable<(RevisionNetwork, RevisionNetwork.Member)> Replicate(long capacity = 1000 * GB)
    {
        for (var seed = 1; seed <= 4; seed++)
        {
            var network = CreateNetwork(seed, capacity);
            network.Add(Name, CreateShards(10, 10));
            network.Settle();
            yield return (network, network.Members.Skip(1).MaxBy(member => member.StoredBytes)!);
        }
    }

    private static void AssertTwoCopies(RevisionNetwork network, double tolerance = 1.0)
    {
        network.Settle();
        Assert.InRange(network.StoredBytes / 2.0 / network.DistinctBytes, 1.0, tolerance);
    }

    [Fact]
    public void FixedShardOf700Gigabytes_GoesToTheHolder_AlthoughItHasNoRoomForASecondCopy()
    {
        var network = CreateNetwork(seed: 1);
        network.Add(Name, CreateShards(0, 163));
        network.Settle();
        network.Add(Name, [.. CreateShards(0, 80), .. CreateShards(999, 1), .. CreateShards(81, 82)]);
        AssertTwoCopies(network, 1.01);
    }

    [Fact]
    public void CopyOnSeveralNodes_IsFollowedSliceBySlice()
    {
        foreach (var (network, _) in Replicate(capacity: 25 * GB))
        {
            foreach (var member in network.Members) member.Capacity += 5 * GB;
            network.Add(Name, CreateShards(9, 11));
            AssertTwoCopies(network, 1.05);
        }
    }

    [Fact]
    public void HolderWithoutRoomForANewFormat_KeepsTheOldOne_AndNobodyGathersIt()
    {
        foreach (var (network, holder) in Replicate())
        {
            holder.Capacity = holder.StoredBytes + 3 * GB;
            network.Add(Name, CreateShards(0, 20));
            AssertTwoCopies(network, 1.02);
            var bytes = network.StoredBytes;
            network.Run(90);
            Assert.Equal(bytes, network.StoredBytes);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void RevisionsThatArriveDuringTheFirstCopy_FollowIt(int rounds)
    {
        for (var seed = 1; seed <= 4; seed++)
        {
            var network = CreateNetwork(seed);
            for (var shards = 10; shards < 14; shards++)
            {
                network.Add(Name, CreateShards(0, shards));
                network.Run(rounds);
            }
            AssertTwoCopies(network);
        }
    }

    [Fact]
    public void LostHolder_IsReplacedByOneNodeForAllRevisions()
    {
        foreach (var (network, holder) in Replicate())
        {
            network.Add(Name, CreateShards(9, 11));
            network.Add(Name, CreateShards(9, 12));
            AssertTwoCopies(network);
            holder.IsOnline = false;
            AssertTwoCopies(network);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void FullOrOfflineHolder_DelaysNoCopy(bool isFull)
    {
        foreach (var (network, holder) in Replicate())
        {
            if (isFull) holder.Capacity = holder.StoredBytes;
            else holder.IsOnline = false;
            network.Add(Name, CreateShards(9, 11));
            network.Run(1);
            Assert.Contains(network.Members, member => member.Fetching.Count > 0);
            network.Settle();
        }
    }

    [Fact]
    public void NewNetworkOnProbation_FollowsTheHolderToo()
    {
        foreach (var (network, _) in Replicate())
        {
            foreach (var member in network.Members) member.IsOnProbation = true;
            network.Add(Name, CreateShards(9, 11));
            AssertTwoCopies(network, 1.02);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void ReleasedDaemons_MakeNoFurtherCopy(bool isHolderReleased)
    {
        foreach (var (network, holder) in Replicate())
        {
            foreach (var member in network.Members) member.IsReleasedVersion = member == holder == isHolderReleased;
            network.Add(Name, CreateShards(9, 11));
            AssertTwoCopies(network, 1.1);
        }
    }

    [Fact]
    public void ReleasedHolder_AndANewerNode_NeverBothGiveWay()
    {
        foreach (var (network, holder) in Replicate())
        {
            // The holder has no room for the new format, so another node starts beside it.
            (holder.IsReleasedVersion, holder.Capacity) = (true, holder.StoredBytes + 30 * GB);
            foreach (var member in network.Members) member.IsOnProbation = true;
            network.Add(Name, CreateShards(0, 20));
            Assert.InRange(network.Settle(), 1, 170);
        }
    }

    /// <summary>Node 1 holds both revisions, node 2 the earlier one, and node 3 none.</summary>
    private static SwarmFixture CreateSwarm(SharedFiles? shared = null)
    {
        var earlier = SwarmFixture.Model(0, 1);
        shared ??= new SharedFiles(earlier.ModelId, [new SharedRange(earlier.ModelId, 0, 0, earlier.Bytes)]);
        return new SwarmFixture().WithCopies(2, FailureDomainRule.Subnet, TimingProfile.Real)
            .With(earlier).With(SwarmFixture.Model(1, 1) with { SharedFiles = shared })
            .Node(1, subnet: "a").Node(2, subnet: "b").Node(3, subnet: "c")
            .Holds(1, 0).Holds(2, 0).Holding(1, [0], [], model: 1);
    }

    private static long GetThirdNodesWaitMs(SwarmFixture swarm) => new ReplicationPlanner()
        .Plan(swarm.SeenBy(3), SwarmFixture.CreateSituation(), SwarmFixture.Now).Steps
        .Single(step => step.Model == SwarmFixture.Model(1, 1).ModelId).DueInMs;

    [Fact]
    public void IdleHolder_CostsTwoPasses_AndNothingIfItsLocationHasACopy()
    {
        Assert.InRange(GetThirdNodesWaitMs(CreateSwarm()), 120_000, 135_000);
        Assert.InRange(GetThirdNodesWaitMs(CreateSwarm().Node(2, subnet: "a")), 0, 2_000);
        Assert.InRange(GetThirdNodesWaitMs(CreateSwarm().LocatedIn(1, asn: 7).LocatedIn(2, asn: 7)), 0, 2_000);
    }

    [Fact]
    public void Surplus_IsTrimmedWhereItFreesSpace()
    {
        var swarm = CreateSwarm().Nodes(4, 9);
        for (var node = 2; node <= 9; node++) swarm.Holding(node, [0], [], model: 1);
        var view = swarm.SeenBy(1);

        var ranking = new ReplicaRetentionRanking(view, view.Models[1], SwarmFixture.Now);

        Assert.Equal([1, 2], Enumerable.Range(1, 9).Where(node => ranking.IsKeeper(SwarmFixture.Id(node))));
    }

    [Fact]
    public void Entry_KeepsItsRanges_AndInvalidOnesAreIgnored()
    {
        var network = CreateNetwork(seed: 1);
        var first = network.Add(Name, CreateShards(1, 2)).ModelId;
        var body = CatalogueEntryCodec.Map(network.Add(Name, CreateShards(0, 3)));
        Assert.Equal(
            new SharedRange(first, Shard, 0, 2 * Shard),
            Assert.Single(CatalogueEntryCodec.Map(body).SharedFiles!.Ranges));

        body.SharedFiles.Models[0].Ranges.AddRange([0, ulong.MaxValue, 1, 0, 1UL << 50, 1UL << 50, 5]);
        body.SharedFiles.Models.Add(new V1.SharedRanges { Model = ByteString.CopyFrom(1), Ranges = { 0, 0, 1 } });
        Assert.InRange(GetThirdNodesWaitMs(CreateSwarm(CatalogueEntryCodec.Map(body).SharedFiles)), 0, 12_000);
    }
}
