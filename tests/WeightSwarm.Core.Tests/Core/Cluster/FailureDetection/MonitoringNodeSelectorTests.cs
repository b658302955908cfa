using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Tests.Core.Cluster.FailureDetection;

public sealed class MonitoringNodeSelectorTests
{
    private static readonly NodeId[] _members =
        [.. Enumerable.Range(0, 200).Select(i => NodeId.FromPublicKey(BitConverter.GetBytes(i)))];

    [Fact]
    public void Select_ReturnsEightOtherNodes_InStableOrder()
    {
        foreach (var subject in _members)
        {
            var monitors = MonitoringNodeSelector.Select(subject, _members);
            Assert.Equal(MonitoringNodeSelector.PerNode, monitors.Distinct().Count());
            Assert.DoesNotContain(subject, monitors);
            Assert.Equal(monitors, MonitoringNodeSelector.Select(subject, _members.Reverse()));
        }
    }

    [Fact]
    public void Select_SmallNetwork_ReturnsAllOtherNodes() =>
        Assert.Equal(4, MonitoringNodeSelector.Select(_members[0], _members[..5]).Count);

    [Fact]
    public void Select_AfterNodeLoss_ChangesOnlyItsSubjects()
    {
        var lost = _members[17];
        foreach (var subject in _members.Where(m => m != lost))
        {
            var before = MonitoringNodeSelector.Select(subject, _members);
            var after = MonitoringNodeSelector.Select(subject, _members.Where(m => m != lost));
            Assert.Equal(before.Where(m => m != lost), after.Take(before.Count(m => m != lost)));
            if (!before.Contains(lost)) Assert.Equal(before, after);
        }
    }

    [Fact]
    public void Select_AllMembers_SpreadsAssignmentsEvenly()
    {
        var assignments = _members.SelectMany(m => MonitoringNodeSelector.Select(m, _members)).GroupBy(m => m)
            .Select(g => g.Count())
            .ToList();
        Assert.True(assignments.Count > 195, $"{assignments.Count} of 200 nodes have assignments");
        Assert.True(assignments.Max() <= 24, $"one node has {assignments.Max()} assignments; the mean is 8");
    }
}
