using WeightSwarm.Core.Gossip.Admission;
using WeightSwarm.Core.Protocol.Messages;

namespace WeightSwarm.Tests.Core.Gossip.Admission;

public sealed class PeerScoreTests
{
    private const long Now = 5_000_000, Minute = 60_000;

    private readonly PeerScore _score = new();

    [Fact]
    public void GetPoints_NewPeer_IsZero() => Assert.Equal(0, _score.GetPoints(Now));

    [Theory]
    [InlineData(1, -10, PeerRestrictionLevel.Unlinked)]
    [InlineData(2, -40, PeerRestrictionLevel.Banned)]
    [InlineData(3, -90, PeerRestrictionLevel.Banned)]
    public void InvalidMessages_ArePenalisedQuadratically(int times, int points, PeerRestrictionLevel status)
    {
        for (var i = 0; i < times; i++) _score.RecordViolation(ProtocolViolation.BadSignature, Now);
        Assert.Equal(points, _score.GetPoints(Now));
        Assert.Equal(status, PeerScore.GetStatus(_score.GetPoints(Now)));
    }

    [Fact]
    public void MinorViolations_ArePenalisedLinearly()
    {
        for (var i = 0; i < 39; i++) _score.RecordViolation(ProtocolViolation.OverBudget, Now);
        Assert.Equal(PeerRestrictionLevel.Ignored, PeerScore.GetStatus(_score.GetPoints(Now)));
        _score.RecordViolation(ProtocolViolation.BrokenPromise, Now);
        Assert.Equal(PeerRestrictionLevel.Banned, PeerScore.GetStatus(_score.GetPoints(Now)));
    }

    [Fact]
    public void FutureRecords_NeverCauseBan()
    {
        for (var i = 0; i < 10_000; i++) _score.RecordViolation(ProtocolViolation.Future, Now);
        Assert.Equal(PeerRestrictionLevel.Unlinked, PeerScore.GetStatus(_score.GetPoints(Now)));
    }

    [Fact]
    public void Deliveries_AreCapped()
    {
        for (var i = 0; i < 10_000; i++) _score.RecordDelivery(Now);
        Assert.Equal(20, _score.GetPoints(Now));
        _score.RecordViolation(ProtocolViolation.Malformed, Now);
        _score.RecordViolation(ProtocolViolation.Malformed, Now);
        _score.RecordViolation(ProtocolViolation.Malformed, Now);
        Assert.Equal(PeerRestrictionLevel.Banned, PeerScore.GetStatus(_score.GetPoints(Now)));
    }

    [Fact]
    public void GetPoints_HalvesInElevenMinutes()
    {
        for (var i = 0; i < 30; i++) _score.RecordViolation(ProtocolViolation.OverBudget, Now);
        Assert.InRange(_score.GetPoints(Now + 11 * Minute), -16, -14);
        Assert.Equal(0, _score.GetPoints(Now + 24 * 60 * Minute));
    }

    [Fact]
    public void ResetAfterBan_KeepsPenaltyForOneInvalidMessage()
    {
        for (var i = 0; i < 5; i++) _score.RecordViolation(ProtocolViolation.Malformed, Now);
        _score.ResetAfterBan(Now);
        Assert.Equal(-10, _score.GetPoints(Now));
        _score.RecordViolation(ProtocolViolation.Malformed, Now);
        Assert.Equal(PeerRestrictionLevel.Banned, PeerScore.GetStatus(_score.GetPoints(Now)));
    }
}
