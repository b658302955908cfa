using System.Net;
using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Cluster.Membership;

public sealed class MemberAdmissionTrackerTests
{
    private const long Day = 86_400_000;
    private static readonly ReplicationPolicy _open = ReplicationPolicy.Default;
    private static readonly ReplicationPolicy _private =
        ReplicationPolicy.Default with { Domains = FailureDomainRule.Node };

    private readonly MemberAdmissionTracker _admission = new(SwarmFixture.Id(0));

    [Theory]
    [InlineData("203.0.113.{0}", 8)]
    [InlineData("2001:db8:1:200:{0}::1", 8)]
    [InlineData("2001:db8:1:2{0:x2}::1", 8)]
    [InlineData("203.0.{0}.1", 64)]
    [InlineData("203.{0}.113.1", 200)]
    [InlineData("192.168.1.{0}", 200)]
    [InlineData("127.0.0.1", 200)]
    public void OnNodeRecord_ManyNodesInOneSubnet_AdmitsUpToLimit(string pattern, int admitted)
    {
        _admission.ApplyPolicy(_open);
        for (var node = 1; node <= 200; node++)
            Announce(node, string.Format(null, pattern, node), atMs: node);
        Assert.Equal(admitted, Enumerable.Range(1, 200).Count(n => _admission.IsAdmitted(SwarmFixture.Id(n))));
        Assert.True(_admission.IsAdmitted(SwarmFixture.Id(1)));
        Assert.Equal(200 - admitted, _admission.OverLimitCount);
    }

    [Fact]
    public void OnNodeRecord_InPrivateNetwork_AdmitsAllWithoutProbation()
    {
        _admission.ApplyPolicy(_private);
        for (var node = 1; node <= 50; node++) Announce(node, $"203.0.113.{node}", atMs: node * Day);
        Assert.Equal(0, _admission.OverLimitCount);
        Assert.All(Enumerable.Range(1, 50), node => Assert.Null(_admission.GetProbationEndMs(SwarmFixture.Id(node))));
    }

    [Fact]
    public void OnLeft_InFullSubnet_AdmitsNextNode()
    {
        _admission.ApplyPolicy(_open);
        for (var node = 1; node <= 10; node++) Announce(node, $"203.0.113.{node}", atMs: node);
        Assert.Equal([SwarmFixture.Id(9)], _admission.OnLeft(SwarmFixture.Id(3)));
        Assert.False(_admission.IsAdmitted(SwarmFixture.Id(10)));
        Announce(3, "203.0.113.3", atMs: 20);
        Assert.False(_admission.IsAdmitted(SwarmFixture.Id(3)));
    }

    [Fact]
    public void OnNodeRecord_WithNewAddress_MovesNodeToNewSubnet()
    {
        _admission.ApplyPolicy(_open);
        for (var node = 1; node <= 9; node++) Announce(node, $"203.0.113.{node}", atMs: node);
        Announce(9, "198.51.100.9", atMs: 10);
        Assert.True(_admission.IsAdmitted(SwarmFixture.Id(9)));
        Announce(1, "198.51.100.1", atMs: 11);
        Announce(10, "203.0.113.10", atMs: 12);
        Assert.True(_admission.IsAdmitted(SwarmFixture.Id(10)));
    }

    /// <summary>
    /// Nodes known from earlier runs take priority over newcomers, in whatever order their records arrive.
    /// </summary>
    [Fact]
    public void ApplyPolicy_AfterNodeRecords_AdmitsLongestKnownNodes()
    {
        for (var node = 1; node <= 8; node++) _admission.RestoreFirstSeen(SwarmFixture.Id(100 + node), -node * Day);
        for (var node = 1; node <= 8; node++) Announce(node, $"203.0.113.{node}", atMs: 1);
        for (var node = 101; node <= 108; node++) Announce(node, $"203.0.113.{node}", atMs: 2);
        _admission.ApplyPolicy(_open);
        Assert.All(Enumerable.Range(101, 8), node => Assert.True(_admission.IsAdmitted(SwarmFixture.Id(node))));
        Assert.All(Enumerable.Range(1, 8), node => Assert.False(_admission.IsAdmitted(SwarmFixture.Id(node))));
    }

    [Fact]
    public void Probation_NodeSeenAfterFirstDay_LastsThreeWeeks()
    {
        _admission.ApplyPolicy(_open);
        Announce(1, "203.0.113.1", atMs: 0);
        Announce(2, "203.0.114.1", atMs: Day);
        Announce(3, "203.0.115.1", atMs: Day + 1);
        Assert.Null(_admission.GetProbationEndMs(SwarmFixture.Id(0)));
        Assert.Null(_admission.GetProbationEndMs(SwarmFixture.Id(1)));
        Assert.Null(_admission.GetProbationEndMs(SwarmFixture.Id(2)));
        Assert.Equal(22 * Day + 1, _admission.GetProbationEndMs(SwarmFixture.Id(3)));
    }

    [Fact]
    public void Probation_NodeThatRejoins_CountsFromFirstSeen()
    {
        _admission.ApplyPolicy(_open);
        Announce(1, "203.0.113.1", atMs: 0);
        Announce(2, "203.0.114.1", atMs: 2 * Day);
        _admission.OnLeft(SwarmFixture.Id(2));
        Announce(2, "203.0.114.1", atMs: 9 * Day);
        Assert.Equal(23 * Day, _admission.GetProbationEndMs(SwarmFixture.Id(2)));
    }

    [Fact]
    public void Probation_AfterRestart_IsUnchanged()
    {
        _admission.RestoreFirstSeen(SwarmFixture.Id(0), -30 * Day);
        _admission.RestoreFirstSeen(SwarmFixture.Id(1), -2 * Day);
        _admission.RestoreFirstSeen(SwarmFixture.Id(2), -29 * Day - 1);
        _admission.ApplyPolicy(_open);
        Announce(1, "203.0.113.1", atMs: 0);
        Announce(2, "203.0.114.1", atMs: 0);
        Announce(3, "203.0.115.1", atMs: 0);
        Assert.Equal(19 * Day, _admission.GetProbationEndMs(SwarmFixture.Id(1)));
        Assert.Null(_admission.GetProbationEndMs(SwarmFixture.Id(2)));
        Assert.Equal(21 * Day, _admission.GetProbationEndMs(SwarmFixture.Id(3)));
    }

    private void Announce(int node, string address, long atMs) =>
        _admission.OnNodeRecord(
            SwarmFixture.Id(node), [IPAddress.Parse(address)], new Instant(atMs, 1_800_000_000_000 + atMs));
}
