using System.Net;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;
using WeightSwarm.Web.Http;

namespace WeightSwarm.Tests.Web.Http;

public sealed class SignInThrottleTests
{
    private static readonly IPAddress _owner = IPAddress.Parse("192.168.1.2"), _other = IPAddress.Parse("192.168.1.3");

    private readonly ManualTime _time = new(1_800_000_000_000);
    private readonly SignInThrottle _throttle;

    public SignInThrottleTests() => _throttle = new SignInThrottle(new Clock(_time));

    [Fact]
    public void OneClient_WaitsLongerAfterFiveAttempts_UpToFiveMinutes()
    {
        for (var attempt = 0; attempt < 5; attempt++) Assert.Equal(0, _throttle.TryAttempt(_other));
        foreach (var seconds in new[] { 5, 10, 20, 40, 80, 160, 300, 300 })
        {
            Assert.Equal(seconds * 1000, _throttle.TryAttempt(_other));
            _time.Advance(seconds * 1000 - 1);
            Assert.Equal(1, _throttle.TryAttempt(_other));
            _time.Advance(1);
            Assert.Equal(0, _throttle.TryAttempt(_other));
        }
        Assert.Equal(0, _throttle.TryAttempt(_owner));
    }

    [Fact]
    public void ManyAddresses_GetFewAttempts_AndDoNotLockOutAKnownOwner()
    {
        _throttle.OnSignedIn(_owner);
        var admitted = 0;
        for (var second = 0; second < 10_000; second++)
        {
            for (var client = 0; client < 30; client++)
                if (_throttle.TryAttempt(new IPAddress(second * 30L + client)) == 0)
                    admitted++;
            _time.Advance(1000);
        }
        Assert.Equal(20 + 999, admitted);
        Assert.InRange(_throttle.TrackedClients, 1, 361);
        Assert.Equal(0, _throttle.TryAttempt(_other));
        Assert.NotEqual(0, _throttle.TryAttempt(_other));
        Assert.Equal(0, _throttle.TryAttempt(_owner));
    }

    [Fact]
    public void Attempts_OfAnotherClient_DoNotEndAWait()
    {
        for (var attempt = 0; attempt < 5; attempt++) _throttle.TryAttempt(_other);
        _throttle.TryAttempt(_owner);
        Assert.NotEqual(0, _throttle.TryAttempt(_other));
    }

    [Fact]
    public void SharedLimit_ExemptsOnlyTheClientsThatSignedInLast()
    {
        for (var client = 0; client <= 32; client++) _throttle.OnSignedIn(new IPAddress(client));
        for (var stranger = 100; stranger < 120; stranger++) _throttle.TryAttempt(new IPAddress(stranger));
        Assert.NotEqual(0, _throttle.TryAttempt(new IPAddress(0)));
        Assert.Equal(0, _throttle.TryAttempt(new IPAddress(1)));
    }

    [Theory]
    [InlineData("an hour")]
    [InlineData("a sign-in")]
    [InlineData("a new password")]
    public void Attempts_AreForgotten(string after)
    {
        for (var attempt = 0; attempt < 5; attempt++) _throttle.TryAttempt(_owner);
        if (after == "an hour") _time.Advance(3_600_000);
        else if (after == "a sign-in") _throttle.OnSignedIn(_owner);
        else _throttle.Reset();
        for (var attempt = 0; attempt < 5; attempt++) Assert.Equal(0, _throttle.TryAttempt(_owner));
        Assert.NotEqual(0, _throttle.TryAttempt(_owner));
    }
}
