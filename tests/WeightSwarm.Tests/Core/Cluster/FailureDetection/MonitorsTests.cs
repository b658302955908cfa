using WeightSwarm.Core.Cluster.FailureDetection;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Tests.Core.Cluster.FailureDetection;

public sealed class MonitorsTests
{
    private static readonly NodeId[] _members =
        [.. Enumerable.Range(0, 200).Select(i => NodeId.FromPublicKey(BitConverter.GetBytes(i)))];

    [Fact]
    public void Of_AMember_AreEightOthersInOneOrder()
    {
        foreach (var subject in _members)
        {
            var monitors = Monitors.Select(subject, _members);
            Assert.Equal(Monitors.PerNode, monitors.Distinct().Count());
            Assert.DoesNotContain(subject, monitors);
            Assert.Equal(monitors, Monitors.Select(subject, _members.Reverse()));
        }
    }

    [Fact]
    public void Of_ASmallNetwork_AreAllOthers() => Assert.Equal(4, Monitors.Select(_members[0], _members[..5]).Count);

    [Fact]
    public void Of_AfterALoss_ChangeOnlyWhereTheLostOneWatched()
    {
        var lost = _members[17];
        foreach (var subject in _members.Where(m => m != lost))
        {
            var before = Monitors.Select(subject, _members);
            var after = Monitors.Select(subject, _members.Where(m => m != lost));
            Assert.Equal(before.Where(m => m != lost), after.Take(before.Count(m => m != lost)));
            if (!before.Contains(lost)) Assert.Equal(before, after);
        }
    }

    [Fact]
    public void Of_AllMembers_SpreadTheDuties()
    {
        var duties = _members.SelectMany(m => Monitors.Select(m, _members)).GroupBy(m => m).Select(g => g.Count())
            .ToList();
        Assert.True(duties.Count > 195, $"{duties.Count} of 200 nodes have assignments");
        Assert.True(duties.Max() <= 24, $"one node has {duties.Max()} assignments; the mean is 8");
    }
}
