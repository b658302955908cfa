using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Networking.Origins;

namespace WeightSwarm.Tests.Node.Networking.Origins;

public sealed class WebSeedCircuitBreakerTests
{
    private const long Now = 1_000_000, Day = 86_400_000;
    private static readonly TimingProfile _real = TimingProfile.Real;

    [Theory]
    [InlineData(WebSeedErrorKind.Failing, 0, 0, 1_000)]
    [InlineData(WebSeedErrorKind.Failing, 3, 0, 8_000)]
    [InlineData(WebSeedErrorKind.Stalled, 50, 0, 900_000)]
    [InlineData(WebSeedErrorKind.Busy, 0, 3_600_000, 3_600_000)]
    [InlineData(WebSeedErrorKind.Busy, 0, 40 * Day, Day)]
    [InlineData(WebSeedErrorKind.Gone, 0, 0, 900_000)]
    [InlineData(WebSeedErrorKind.Refused, 2, 0, 3_600_000)]
    [InlineData(WebSeedErrorKind.WrongContent, 30, 0, Day)]
    [InlineData(WebSeedErrorKind.WrongBytes, 0, 0, Day)]
    public void Backoff_DoublesWithinBoundsForEachFault(
        object fault, int priorFailures, long retryAfterMs, long backoffMs) =>
        Assert.Equal(
            backoffMs, WebSeedCircuitBreaker.ComputeBackoffMs(
                new WebSeedError((WebSeedErrorKind)fault, "x", retryAfterMs), priorFailures, _real));

    [Fact]
    public void RecordSuccess_ResetsBackoff()
    {
        var health = new WebSeedCircuitBreaker();
        health.RecordFailure(CreateDiagnostic(WebSeedErrorKind.Failing), _real, Now, 0);
        health.RecordFailure(CreateDiagnostic(WebSeedErrorKind.Failing), _real, Now + 1_000, 0);
        Assert.Equal(2_000, health.GetRemainingBackoffMs(Now + 1_000));
        health.RecordSuccess(Now + 3_000);
        Assert.Null(health.LastError);
        health.RecordFailure(CreateDiagnostic(WebSeedErrorKind.Failing), _real, Now + 3_000, 0);
        Assert.Equal(1_000, health.GetRemainingBackoffMs(Now + 3_000));
    }

    [Fact]
    public void RecordSuccess_DuringBackoff_ChangesNothing()
    {
        var health = new WebSeedCircuitBreaker();
        health.RecordFailure(CreateDiagnostic(WebSeedErrorKind.WrongBytes), _real, Now, 0);
        health.RecordSuccess(Now + 1);
        Assert.Equal(Day - 1, health.GetRemainingBackoffMs(Now + 1));
        Assert.Equal(WebSeedErrorKind.WrongBytes, health.LastError!.Kind);
    }

    [Fact]
    public void RecordFailure_WithLesserFault_DoesNotShortenBackoff()
    {
        var health = new WebSeedCircuitBreaker();
        health.RecordFailure(CreateDiagnostic(WebSeedErrorKind.WrongBytes), _real, Now, 0);
        health.RecordFailure(CreateDiagnostic(WebSeedErrorKind.Gone), _real, Now, 0);
        Assert.Equal(WebSeedErrorKind.WrongBytes, health.LastError!.Kind);
        Assert.Equal(Day, health.GetRemainingBackoffMs(Now));
    }

    [Fact]
    public void RecordFailure_AddsUpToAQuarterOfJitter()
    {
        var health = new WebSeedCircuitBreaker();
        health.RecordFailure(CreateDiagnostic(WebSeedErrorKind.Busy), _real, Now, 999);
        Assert.Equal(1_249, health.GetRemainingBackoffMs(Now));
    }

    private static WebSeedError CreateDiagnostic(WebSeedErrorKind fault) => new(fault, "x");
}
