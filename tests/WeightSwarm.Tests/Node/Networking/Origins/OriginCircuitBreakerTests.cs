using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Tests.Node.Networking.Origins;

public sealed class OriginCircuitBreakerTests
{
    private const long Now = 1_000_000, Day = 86_400_000;
    private static readonly TimingProfile _real = TimingProfile.Real;

    [Theory]
    [InlineData(OriginErrorKind.Failing, 0, 0, 1_000)]
    [InlineData(OriginErrorKind.Failing, 3, 0, 8_000)]
    [InlineData(OriginErrorKind.Stalled, 50, 0, 900_000)]
    [InlineData(OriginErrorKind.Busy, 0, 3_600_000, 3_600_000)]
    [InlineData(OriginErrorKind.Busy, 0, 40 * Day, Day)]
    [InlineData(OriginErrorKind.Gone, 0, 0, 900_000)]
    [InlineData(OriginErrorKind.Refused, 2, 0, 3_600_000)]
    [InlineData(OriginErrorKind.WrongContent, 30, 0, Day)]
    [InlineData(OriginErrorKind.WrongBytes, 0, 0, Day)]
    public void Backoff_DoublesWithinBoundsForEachFault(
        object fault, int priorFailures, long retryAfterMs, long backoffMs) =>
        Assert.Equal(
            backoffMs, OriginCircuitBreaker.ComputeBackoffMs(
                new OriginError((OriginErrorKind)fault, "x", retryAfterMs), priorFailures, _real));

    [Fact]
    public void MaxBackoff_OverridesRetryAfter()
    {
        var health = new OriginCircuitBreaker();
        health.RecordFailure(new OriginError(OriginErrorKind.Busy, "x", 120_000), _real, Now, 0, maxBackoffMs: 10_000);
        Assert.Equal(10_000, health.GetRemainingBackoffMs(Now));
    }

    [Fact]
    public void RecordSuccess_ResetsBackoff()
    {
        var health = new OriginCircuitBreaker();
        health.RecordFailure(CreateDiagnostic(OriginErrorKind.Failing), _real, Now, 0);
        health.RecordFailure(CreateDiagnostic(OriginErrorKind.Failing), _real, Now + 1_000, 0);
        Assert.Equal(2_000, health.GetRemainingBackoffMs(Now + 1_000));
        health.RecordSuccess(Now + 3_000);
        Assert.Null(health.LastError);
        health.RecordFailure(CreateDiagnostic(OriginErrorKind.Failing), _real, Now + 3_000, 0);
        Assert.Equal(1_000, health.GetRemainingBackoffMs(Now + 3_000));
    }

    [Fact]
    public void RequestsThatFailTogether_CountOnce()
    {
        var health = new OriginCircuitBreaker();
        for (var request = 0; request < OriginThrottle.MaxRequests; request++)
            health.RecordFailure(CreateDiagnostic(OriginErrorKind.Failing), _real, Now, 0);
        Assert.Equal(1_000, health.GetRemainingBackoffMs(Now));
    }

    [Fact]
    public void RecordSuccess_DuringBackoff_ChangesNothing()
    {
        var health = new OriginCircuitBreaker();
        health.RecordFailure(CreateDiagnostic(OriginErrorKind.WrongBytes), _real, Now, 0);
        health.RecordSuccess(Now + 1);
        Assert.Equal(Day - 1, health.GetRemainingBackoffMs(Now + 1));
        Assert.Equal(OriginErrorKind.WrongBytes, health.LastError!.Kind);
    }

    [Fact]
    public void RecordFailure_WithLesserFault_DoesNotShortenBackoff()
    {
        var health = new OriginCircuitBreaker();
        health.RecordFailure(CreateDiagnostic(OriginErrorKind.WrongBytes), _real, Now, 0);
        health.RecordFailure(CreateDiagnostic(OriginErrorKind.Gone), _real, Now, 0);
        Assert.Equal(OriginErrorKind.WrongBytes, health.LastError!.Kind);
        Assert.Equal(Day, health.GetRemainingBackoffMs(Now));
    }

    [Fact]
    public void RecordFailure_AddsUpToAQuarterOfJitter()
    {
        var health = new OriginCircuitBreaker();
        health.RecordFailure(CreateDiagnostic(OriginErrorKind.Busy), _real, Now, 999);
        Assert.Equal(1_249, health.GetRemainingBackoffMs(Now));
    }

    private static OriginError CreateDiagnostic(OriginErrorKind fault) => new(fault, "x");
}
