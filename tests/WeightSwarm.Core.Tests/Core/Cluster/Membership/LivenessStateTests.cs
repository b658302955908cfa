using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Tests.Core.Cluster.Membership;

public sealed class LivenessStateTests
{
    private static readonly NodeId[] _ids = [.. Enumerable.Range(0, 12).Select(i => NodeId.FromPublicKey([(byte)i]))];
    private static readonly NodeId _self = _ids[0], _subject = _ids[1];
    private static readonly NodeId[] _monitors = _ids[2..10];

    private readonly LivenessState _state = new(_self, startedMs: 1000);

    private long? AbsentSinceMs => _state.GetAbsentSinceMs(_subject, _monitors);

    private void VoteDown(int monitor, long sinceMs, long castMs) =>
        _state.AddObservation(_monitors[monitor], _subject, down: true, sinceMs, castMs);

    [Fact]
    public void GetAbsentSinceMs_WithTwoVotesOfEight_IsNull()
    {
        VoteDown(0, 5000, 8000);
        VoteDown(1, 5000, 8000);
        Assert.Null(AbsentSinceMs);
    }

    [Fact]
    public void GetAbsentSinceMs_WithThreeVotes_IsThirdEarliestTime()
    {
        VoteDown(0, 5000, 8000);
        VoteDown(1, 6000, 8000);
        VoteDown(2, 7000, 8000);
        Assert.Equal(7000, AbsentSinceMs);
        VoteDown(3, 6500, 9000);
        Assert.Equal(6500, AbsentSinceMs);
    }

    [Fact]
    public void GetAbsentSinceMs_IgnoresVotesFromNonMonitors()
    {
        for (var i = 0; i < 8; i++)
            _state.AddObservation(NodeId.FromPublicKey([100, (byte)i]), _subject, down: true, 5000, 8000);
        Assert.Null(AbsentSinceMs);
    }

    [Fact]
    public void GetAbsentSinceMs_AfterLaterHeartbeat_IsNull()
    {
        for (var i = 0; i < 8; i++) VoteDown(i, 5000, 8000);
        Assert.NotNull(AbsentSinceMs);
        _state.MarkAlive(_subject, 8000);
        Assert.Null(AbsentSinceMs);
        _state.MarkAlive(_subject, 100);
        Assert.Null(AbsentSinceMs);
    }

    [Fact]
    public void GetAbsentSinceMs_AfterOneRetraction_CountsRemainingVotes()
    {
        for (var i = 0; i < 5; i++) VoteDown(i, 5000, 8000);
        _state.AddObservation(_monitors[0], _subject, down: false, 9000, 9000);
        Assert.Equal(5000, AbsentSinceMs);
        _state.AddObservation(_monitors[1], _subject, down: false, 9000, 9000);
        _state.RemoveObservation(_monitors[2], _subject);
        Assert.Null(AbsentSinceMs);
    }

    [Fact]
    public void GetAbsentSinceMs_LocallyObservedSilence_CountsAsOneVote()
    {
        _state.MarkAlive(_subject, 4000);
        VoteDown(0, 4500, 8000);
        VoteDown(1, 4600, 8000);
        Assert.Null(AbsentSinceMs);
        _state.SetSilent(_subject, true);
        Assert.Equal(4600, AbsentSinceMs);
        _state.SetSilent(_subject, false);
        Assert.Null(AbsentSinceMs);
    }

    [Fact]
    public void GetAbsentSinceMs_WhenMostMonitorsAreSilent_NeedsFewerVotes()
    {
        VoteDown(0, 5000, 8000);
        for (var i = 1; i < 8; i++) _state.SetSilent(_monitors[i], true);
        Assert.Equal(5000, AbsentSinceMs);
    }

    [Fact]
    public void GetAbsentSinceMs_WhenMonitorsAreReportedDown_NeedsFewerVotes()
    {
        VoteDown(0, 5000, 8000);
        VoteDown(1, 5000, 8000);
        for (var i = 2; i < 8; i++)
            foreach (var voter in new[] { _monitors[0], _monitors[1], _ids[11] })
                _state.AddObservation(voter, _monitors[i], down: true, 5000, 8000);
        Assert.Equal(5000, AbsentSinceMs);
    }

    /// <summary>Each dead node has only one live monitor, so waiting for the other's vote would never end.</summary>
    [Fact]
    public void GetAbsentSinceMs_DeadNodesMonitoringEachOther_NeedNoMutualVote()
    {
        for (var i = 0; i < 6; i++) _state.SetSilent(_monitors[i], true);
        VoteDown(7, 5000, 8000);
        Assert.Null(AbsentSinceMs);
        _state.AddObservation(_ids[11], _monitors[6], down: true, 5000, 8000);
        Assert.Equal(5000, AbsentSinceMs);
        // A wrongly suspected node refutes the suspicion and regains its vote.
        _state.MarkAlive(_monitors[6], 8001);
        Assert.Null(AbsentSinceMs);
    }

    [Fact]
    public void GetAbsentSinceMs_ForSelf_IsNull()
    {
        foreach (var monitor in _monitors) _state.AddObservation(monitor, _self, down: true, 5000, 8000);
        Assert.Null(_state.GetAbsentSinceMs(_self, _monitors));
    }

    [Fact]
    public void GetAbsentSinceMs_InTwoNodeNetwork_NeedsOneVote()
    {
        _state.SetSilent(_subject, true);
        Assert.Equal(1000, _state.GetAbsentSinceMs(_subject, [_self]));
    }
}
