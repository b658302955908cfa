using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Common.Identity;

namespace WeightSwarm.Tests.Core.Cluster.Membership;

public sealed class LivenessStateTests
{
    private static readonly NodeId[] _ids = [.. Enumerable.Range(0, 12).Select(i => NodeId.FromPublicKey([(byte)i]))];
    private static readonly NodeId _self = _ids[0], _subject = _ids[1];
    private static readonly NodeId[] _watchers = _ids[2..10];

    private readonly LivenessState _state = new(_self, startedMs: 1000);

    private long? Absent => _state.GetAbsentSinceMs(_subject, _watchers);

    private void Down(int watcher, long sinceMs, long castMs) =>
        _state.AddObservation(_watchers[watcher], _subject, down: true, sinceMs, castMs);

    [Fact]
    public void AbsentSince_WithTwoVotesOfEight_IsPresent()
    {
        Down(0, 5000, 8000);
        Down(1, 5000, 8000);
        Assert.Null(Absent);
    }

    [Fact]
    public void AbsentSince_WithThreeVotes_IsSinceTheThird()
    {
        Down(0, 5000, 8000);
        Down(1, 6000, 8000);
        Down(2, 7000, 8000);
        Assert.Equal(7000, Absent);
        Down(3, 6500, 9000);
        Assert.Equal(6500, Absent);
    }

    [Fact]
    public void AbsentSince_OfNodesThatAreNoMonitors_CountsNothing()
    {
        for (var i = 0; i < 8; i++)
            _state.AddObservation(NodeId.FromPublicKey([100, (byte)i]), _subject, down: true, 5000, 8000);
        Assert.Null(Absent);
    }

    [Fact]
    public void AbsentSince_OnceTheNodeWasHeardLater_IsPresent()
    {
        for (var i = 0; i < 8; i++) Down(i, 5000, 8000);
        Assert.NotNull(Absent);
        _state.MarkAlive(_subject, 8000);
        Assert.Null(Absent);
        _state.MarkAlive(_subject, 100);
        Assert.Null(Absent);
    }

    [Fact]
    public void AbsentSince_AfterOneTookItsWordBack_StillHearsTheOthers()
    {
        for (var i = 0; i < 5; i++) Down(i, 5000, 8000);
        _state.AddObservation(_watchers[0], _subject, down: false, 9000, 9000);
        Assert.Equal(5000, Absent);
        _state.AddObservation(_watchers[1], _subject, down: false, 9000, 9000);
        _state.RemoveObservation(_watchers[2], _subject);
        Assert.Null(Absent);
    }

    [Fact]
    public void AbsentSince_WithOwnSilence_CountsOneVoteOfItsOwn()
    {
        _state.MarkAlive(_subject, 4000);
        Down(0, 4500, 8000);
        Down(1, 4600, 8000);
        Assert.Null(Absent);
        _state.SetSilent(_subject, true);
        Assert.Equal(4600, Absent);
        _state.SetSilent(_subject, false);
        Assert.Null(Absent);
    }

    [Fact]
    public void AbsentSince_WhenMostMonitorsAreGoneThemselves_NeedsFewerVotes()
    {
        Down(0, 5000, 8000);
        for (var i = 1; i < 8; i++) _state.SetSilent(_watchers[i], true);
        Assert.Equal(5000, Absent);
    }

    [Fact]
    public void AbsentSince_WhenOthersSawTheMonitorsGo_NeedsFewerVotes()
    {
        Down(0, 5000, 8000);
        Down(1, 5000, 8000);
        for (var i = 2; i < 8; i++)
            foreach (var voter in new[] { _watchers[0], _watchers[1], _ids[11] })
                _state.AddObservation(voter, _watchers[i], down: true, 5000, 8000);
        Assert.Equal(5000, Absent);
    }

    /// <summary>Each dead node has only one live monitor, so waiting for the other's vote would never end.</summary>
    [Fact]
    public void AbsentSince_OfTwoThatDiedAndMonitorEachOther_NeedsNoVoteOfTheOther()
    {
        for (var i = 0; i < 6; i++) _state.SetSilent(_watchers[i], true);
        Down(7, 5000, 8000);
        Assert.Null(Absent);
        _state.AddObservation(_ids[11], _watchers[6], down: true, 5000, 8000);
        Assert.Equal(5000, Absent);
        // A wrongly suspected node refutes the suspicion and regains its vote.
        _state.MarkAlive(_watchers[6], 8001);
        Assert.Null(Absent);
    }

    [Fact]
    public void AbsentSince_OfItself_IsNever()
    {
        foreach (var watcher in _watchers) _state.AddObservation(watcher, _self, down: true, 5000, 8000);
        Assert.Null(_state.GetAbsentSinceMs(_self, _watchers));
    }

    [Fact]
    public void AbsentSince_InANetworkOfTwo_IsTheOneVote()
    {
        _state.SetSilent(_subject, true);
        Assert.Equal(1000, _state.GetAbsentSinceMs(_subject, [_self]));
    }
}
