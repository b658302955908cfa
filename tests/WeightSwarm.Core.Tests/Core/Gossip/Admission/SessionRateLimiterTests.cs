using Google.Protobuf;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Gossip.Admission;

namespace WeightSwarm.Tests.Core.Gossip.Admission;

public sealed class SessionRateLimiterTests
{
    private static readonly GossipRateLimits _limits = GossipRateLimits.Create(TimingProfile.Real);

    private readonly SessionRateLimiter _limiter = new();

    [Fact]
    public void Push_BeyondTheRequestedRecords_IsNotRequested()
    {
        _limiter.AllowRequested(records: 1);

        Push(records: 2, bytes: 1);
        Assert.True(_limiter.WasPushRequested);
        Push(records: 1, bytes: 1);
        Assert.False(_limiter.WasPushRequested);
    }

    [Fact]
    public void Push_BeyondTheRequestedBytesAndTheBurst_IsDropped()
    {
        _limiter.AllowRequested(records: 1);

        Assert.True(Push(records: 1, (int)_limits.RecordBytes.Burst + 2 * GossipRateLimits.BytesPerRequestedRecord));
        Assert.False(Push(records: 1, bytes: 1));
    }

    [Fact]
    public void AllowRequested_HoweverMany_ExemptsOnlyTheMaximum()
    {
        _limiter.AllowRequested(GossipRateLimits.MaxOutstanding);

        Assert.True(Push(GossipRateLimits.MaxOutstanding + (int)_limits.Records.Burst, bytes: 1));
        Assert.False(Push(records: 1, bytes: 1));
    }

    private bool Push(int records, int bytes) => Charge(
        new V1.Frame { Push = new V1.Push { Envelopes = { Enumerable.Repeat(ByteString.Empty, records) } } }, bytes);

    private bool Charge(V1.Frame frame, int bytes) => _limiter.TryCharge(frame, bytes, linked: true, _limits, nowMs: 0);
}
