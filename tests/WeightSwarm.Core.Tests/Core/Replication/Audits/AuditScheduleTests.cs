using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Audits;

public sealed class AuditScheduleTests
{
    private static readonly TimingProfile _timings = TimingProfile.Real;

    private static ReplicaKey Copy(int holder, int slice) =>
        new(SwarmFixture.Id(holder), SwarmFixture.Model(0, 64).ModelId, slice);

    private static SwarmFixture CreateSwarmInSubnets(int nodes, int perSubnet)
    {
        var swarm = new SwarmFixture().WithCopies(3, FailureDomainRule.Subnet, _timings);
        for (var node = 1; node <= nodes; node++) swarm.Node(node, subnet: $"v4:10.0.{node / perSubnet}.0/24");
        return swarm;
    }

    [Fact]
    public void GetAuditors_ReturnsThreeFromDistinctDomainsOutsideTheHolders()
    {
        var schedule = new AuditSchedule(CreateSwarmInSubnets(40, 4).SeenBy(1), SwarmFixture.Now);
        for (var slice = 0; slice < 64; slice++)
        {
            var holder = 1 + slice % 40;
            var auditors = schedule.GetAuditors(Copy(holder, slice), 7);
            Assert.Equal(3, auditors.Length);
            int[] subnets = [.. Enumerable.Range(1, 40).Where(n => auditors.Contains(SwarmFixture.Id(n)))
                .Select(n => n / 4)];
            Assert.Equal(3, subnets.Distinct().Count());
            Assert.DoesNotContain(holder / 4, subnets);
        }
    }

    [Fact]
    public void GetAuditors_OnlyTwoOtherDomains_ReturnsTwo()
    {
        var schedule = new AuditSchedule(CreateSwarmInSubnets(11, 4).SeenBy(1), SwarmFixture.Now);
        Assert.Equal(2, schedule.GetAuditors(Copy(5, 0), 0).Length);
    }

    [Fact]
    public void GetAuditors_ExcludesNodesOnProbation()
    {
        var swarm = new SwarmFixture().WithCopies(3, FailureDomainRule.Subnet, _timings)
            .Node(1, subnet: "v4:10.0.1.0/24")
            .Node(2, subnet: "v4:10.0.2.0/24");
        for (var node = 3; node < 30; node++) swarm.OnProbation(node, $"v4:10.1.{node}.0/24");
        var schedule = new AuditSchedule(swarm.SeenBy(1), SwarmFixture.Now);
        Assert.Equal(SwarmFixture.Id(1), Assert.Single(schedule.GetAuditors(Copy(2, 0), 0)));
    }

    [Fact]
    public void GetAuditorRank_MatchesGetAuditors()
    {
        foreach (var view in new[] { CreateSwarmInSubnets(60, 3).SeenBy(1), CreateSwarmInSubnets(60, 20).SeenBy(1),
            CreateSwarmInSubnets(7, 1).SeenBy(1) })
        {
            var schedule = new AuditSchedule(view, SwarmFixture.Now);
            for (var slice = 0; slice < 40; slice++)
            {
                var copy = Copy(1 + slice % 7, slice);
                var auditors = schedule.GetAuditors(copy, slice / 8);
                foreach (var node in view.Nodes.Keys)
                    Assert.Equal(auditors.IndexOf(node), schedule.GetAuditorRank(node, copy, slice / 8));
            }
        }
    }

    [Fact]
    public void GetAuditors_OverManyEpochs_SpreadsTheWorkEvenly()
    {
        const int Nodes = 30, Epochs = 2_000;
        var schedule = new AuditSchedule(
            new SwarmFixture().WithCopies(3, timings: _timings).Nodes(1, Nodes).SeenBy(1), SwarmFixture.Now);
        var assignments = new SortedDictionary<int, int>();
        for (var epoch = 0; epoch < Epochs; epoch++)
        {
            var first = schedule.GetAuditors(Copy(1, 0), epoch)[0];
            var number = Enumerable.Range(1, Nodes).Single(n => SwarmFixture.Id(n) == first);
            assignments[number] = assignments.GetValueOrDefault(number) + 1;
        }
        // 2,000 over 29 nodes: 69 each; six standard deviations are 49.
        Assert.Equal(Nodes - 1, assignments.Count);
        Assert.All(assignments.Values, n => Assert.InRange(n, 20, 118));
    }

    [Fact]
    public void Epochs_StartAtSixOffsets()
    {
        var offsets = new SortedSet<long>();
        for (var slice = 0; slice < 256; slice++)
        {
            var copy = Copy(2, slice);
            var epoch = AuditSchedule.GetEpoch(copy, SwarmFixture.Now.UnixMs, _timings);
            var start = AuditSchedule.GetStartMs(copy, epoch, _timings);
            Assert.InRange(SwarmFixture.Now.UnixMs, start, start + _timings.AuditMs - 1);
            offsets.Add(start % _timings.AuditMs);
        }
        Assert.Equal(6, offsets.Count);
    }
}
