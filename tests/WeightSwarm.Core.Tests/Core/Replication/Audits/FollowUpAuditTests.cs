using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.Core.Replication.Audits;
using WeightSwarm.Tests.Core.Protocol.Records;
using WeightSwarm.Tests.Core.Replication.Planning;
using static WeightSwarm.Tests.Core.Replication.Planning.SwarmFixture;

namespace WeightSwarm.Tests.Core.Replication.Audits;

/// <summary>Runs an <see cref="AuditRunner"/> alone, so that it has only the audits that follow a failure.</summary>
public sealed class FollowUpAuditTests
{
    private readonly CoreOutbox _outbox = new();
    private readonly AuditRunner _runner;
    private SwarmView _view = CreateSwarm().Holds(2, 0, 1).SeenBy(1);
    private Instant _now = Now;

    public FollowUpAuditTests() => _runner = new AuditRunner(
        Id(1), _outbox, new byte[32], new GossipRecordSet(TestRecords.Network, TestRecords.Alice));

    [Fact]
    public void Update_ManyHoldersAreDue_ChallengesSixteen()
    {
        var swarm = CreateSwarm();
        for (var node = 2; node <= 20; node++)
        {
            swarm.Node(node).Holds(node, 0);
            _runner.AuditSuspect(Copy(node), _now.MonotonicMs);
        }
        _view = swarm.SeenBy(1);

        Assert.Equal(16, Update().Count);
    }

    [Fact]
    public void Update_CopyIsNoLongerAdvertised_DropsTheAudit()
    {
        _runner.AuditSuspect(Copy(2), _now.MonotonicMs);
        _view = CreateSwarm().Holds(2, 1).SeenBy(1);

        Assert.Empty(Update());
        Assert.Equal(long.MaxValue, _runner.NextDueMs);
    }

    [Fact]
    public void Update_HolderStaysOffline_SendsNothingAndGivesUp()
    {
        _runner.AuditSuspect(Copy(2), _now.MonotonicMs);
        _view = _view.WithNode(2, node => node with { AbsentSinceMs = NowMs });

        for (var tries = 0; tries < 12; tries++) Assert.Empty(Update());

        Assert.Equal(long.MaxValue, _runner.NextDueMs);
    }

    [Fact]
    public void SecondFailure_WithinAPeriod_DoesNotAuditTheOtherCopiesAgain()
    {
        _runner.AuditSuspect(Copy(2), _now.MonotonicMs);

        Answer(StorageChallengeOutcome.Failed);
        Answer(StorageChallengeOutcome.Failed);

        Assert.Equal([Copy(2), Copy(2, slice: 1)], _runner.Tracker.Failed.Keys);
        Assert.Equal(long.MaxValue, _runner.NextDueMs);
    }

    [Theory]
    [InlineData(0, StorageChallengeOutcome.Proven, false)]
    [InlineData(0, StorageChallengeOutcome.Failed, true)]
    [InlineData(0, StorageChallengeOutcome.NotHeld, true)]
    [InlineData(1, StorageChallengeOutcome.Proven, true)]
    public void Result_ThatAffectsTheCount_IsSavedAtOnce(long failedMs, StorageChallengeOutcome outcome, bool isSaved)
    {
        var history = new ReplicaAuditHistory { FailedMs = failedMs, LeavesSince = AuditTracker.ClearingLeaves - 1 };
        _runner.Restore([KeyValuePair.Create(Copy(2), history)]);
        _runner.AuditSuspect(Copy(2), _now.MonotonicMs);

        Answer(outcome);

        Assert.Equal(isSaved, _outbox.Drain().OfType<CoreOutput.SaveAuditHistoryRequest>().Any());
    }

    private static SwarmFixture CreateSwarm() => new SwarmFixture().With(Model(0, slices: 2)).Nodes(1, 2);

    private static ReplicaKey Copy(int holder, int slice = 0) => new(Id(holder), Model(0, 2).ModelId, slice);

    /// <summary>Advances to the runner's next work, and returns the challenges that it sends.</summary>
    private List<CoreOutput.AuditChallengeRequest> Update()
    {
        _now = _now.Plus(_runner.NextDueMs - _now.MonotonicMs);
        _runner.Update(_view, _now);
        return [.. _outbox.Drain().OfType<CoreOutput.AuditChallengeRequest>()];
    }

    private void Answer(StorageChallengeOutcome outcome)
    {
        var request = Assert.Single(Update());
        _runner.OnAuditEnded(new(request.Copy, request.Nonce, outcome, ""), _view, breakerOpen: false, _now);
    }
}
