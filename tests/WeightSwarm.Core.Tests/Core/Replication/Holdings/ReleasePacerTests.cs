using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Tests.Core.Replication.Planning;

namespace WeightSwarm.Tests.Core.Replication.Holdings;

public sealed class ReleasePacerTests
{
    private static readonly ReplicaKey _copy = new(SwarmFixture.Id(2), Model: default, Slice: 0);
    private static readonly ReleaseInput _input = new() { Target = 1, Holders = [new(_copy.Holder, [], Counts: true)] };

    [Fact]
    public void MayAnnounce_AfterTheBurstThatTheHolderAccepts_IsFalse()
    {
        var pacer = new ReleasePacer();
        for (var i = 1; i < 1024; i++) pacer.OnAnnounced(TimingProfile.Real, nowMs: 0);
        Assert.True(MayAnnounce(pacer));

        pacer.OnAnnounced(TimingProfile.Real, nowMs: 0);

        Assert.False(MayAnnounce(pacer));
    }

    [Theory]
    [InlineData(15, true)]
    [InlineData(16, false)]
    public void MayAnnounce_HolderHasTooMuchToProve_IsFalseUntilItHas(long gibibytes, bool may)
    {
        var pacer = new ReleasePacer();

        pacer.TryStartFullProof(_copy, gibibytes << 30);
        Assert.Equal(may, MayAnnounce(pacer));

        pacer.OnFullProofEnded(_copy);
        Assert.True(MayAnnounce(pacer));
    }

    [Fact]
    public void IsProving_AttemptThatNeedsOnlySamples_IgnoresAnEarlierFullProof()
    {
        var pacer = new ReleasePacer();
        var attempt = new ReleaseAttempt { Model = default, Slice = 0, Reason = ReleaseReason.Drain, DueMs = 0 };

        pacer.TryStartFullProof(_copy, bytes: 1);

        Assert.False(pacer.IsProving(attempt, _input));
        Assert.True(pacer.IsProving(attempt with { NeedsEveryPiece = true }, _input));
    }

    private static bool MayAnnounce(ReleasePacer pacer) => pacer.MayAnnounce(_input, TimingProfile.Real, nowMs: 0);
}
