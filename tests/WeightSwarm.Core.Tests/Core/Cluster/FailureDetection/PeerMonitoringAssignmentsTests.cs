using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Tests.Core.Cluster.FailureDetection;

public sealed class PeerMonitoringAssignmentsTests
{
    private static readonly NodeId[] _nodes =
        [.. Enumerable.Range(0, 120).Select(i => NodeId.FromPublicKey(BitConverter.GetBytes(i)))];

    /// <summary>Nodes join with or without an address, gain one later, and occasionally leave.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Subjects_UnderChurn_AreNodesWhoseMonitorsIncludeSelf(ulong seed)
    {
        var random = new SplitMix64(seed);
        var self = _nodes[0];
        var assignments = new PeerMonitoringAssignments(self);
        SortedSet<NodeId> known = [], reachable = [];
        var maxSubjects = 0;
        for (var step = 0; step < 600; step++)
        {
            var node = _nodes[random.NextBelow(_nodes.Length)];
            var hasAddress = random.NextBelow(4) > 0;
            if (random.NextBelow(40) == 0 && known.Remove(node))
            {
                reachable.Remove(node);
                assignments.Rebuild(known, reachable);
            }
            else
            {
                var arrival = new MemberArrival(node, known.Add(node), hasAddress && reachable.Add(node));
                if (!arrival.IsNew && !arrival.GainedAddress) continue;
                if (!assignments.TryApply(arrival)) assignments.Rebuild(known, reachable);
            }
            Assert.Equal(
                known.Where(s => s != self && MonitoringNodeSelector.Select(s, reachable).Contains(self)),
                assignments.Subjects);
            Assert.Equal(MonitoringNodeSelector.Select(self, reachable), assignments.GetMonitors(self));
            maxSubjects = Math.Max(maxSubjects, assignments.Subjects.Count);
        }
        // On average, a node monitors as many nodes as monitor it.
        Assert.True(
            maxSubjects >= MonitoringNodeSelector.PerNode / 2,
            $"at most {maxSubjects} concurrent assignments: too few for a meaningful test");
    }
}
