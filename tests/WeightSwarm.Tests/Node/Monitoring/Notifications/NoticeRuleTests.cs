using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.Monitoring.Notifications;

/// <summary>Simulates a receiver in virtual time: checks once a minute and records its notifications.</summary>
public sealed class NoticeRuleTests
{
    private const long Minute = 60_000, Hour = 60 * Minute;

    private readonly NoticeTimes _times = NoticeTimes.FromTimings(Timings.Real);
    private AlertTracker _seen = new();
    private NotificationHistory _told = NotificationHistory.Empty;
    private long _nowMs = 1_800_000_000_000;
    private long _monotonicMs = 86_400_000;
    private bool _isReachable = true;

    [Fact]
    public void Diagnostic_IsToldOnce_AndOnceThatItIsOver()
    {
        var away = Away("/a");
        Assert.Equal(["+donation-away"], Run(24 * Hour, _ => [away]));
        Assert.Equal(["-donation-away"], Run(24 * Hour, _ => []));
        Assert.Equal(["+donation-away"], Run(24 * Hour, _ => [away]));
    }

    [Fact]
    public void Diagnostic_OfAMoment_IsNotTold() => Assert.Empty(Run(Hour, minute => minute < 3 ? [Away("/a")] : []));

    [Fact]
    public void Storm_IsOneMessage()
    {
        var storm = Enumerable.Range(0, 50).Select(disk => Away($"/{disk}")).ToArray();
        Assert.Equal([string.Concat(Enumerable.Repeat("+donation-away", 50))], Run(Hour, _ => storm));
    }

    [Fact]
    public void NewOnesAllTheTime_RingLessAndLess()
    {
        // Another disk fails every minute for eight hours.
        var messages = Run(8 * Hour, minute => [.. Enumerable.Range(0, (int)minute).Select(disk => Away($"/{disk}"))]);
        Assert.InRange(messages.Count, 4, 7);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(7)]
    [InlineData(40)]
    [InlineData(100)]
    public void Flapping_DoesNotRingAllNight(int minutes)
    {
        var messages = Run(24 * Hour, minute => minute / minutes % 2 == 0 ? [Away("/a")] : []);
        Assert.InRange(messages.Count, 1, 6);
        Assert.StartsWith("+", messages[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Restart_RepeatsNothing()
    {
        Assert.Single(Run(Hour, _ => [Away("/a")]));
        _seen = new AlertTracker();
        // A daemon that has just started misses some problems in its first checks.
        Assert.Empty(Run(Hour, minute => minute < 5 ? [] : [Away("/a")]));
    }

    [Fact]
    public void Undelivered_IsInTheNextTry_UnlessItIsOver()
    {
        _isReachable = false;
        Run(Hour, _ => [Away("/a"), Away("/b")]);
        Run(Hour, _ => [Away("/b")]);
        _isReachable = true;
        Assert.Equal(["+donation-away"], Run(Hour, _ => [Away("/b")]));
    }

    [Fact]
    public void AnotherModelAtRisk_IsNews_ThoughTheDiagnosticIsTheSame()
    {
        Run(Hour, _ => [AtRisk("org/a")]);
        var message = Assert.Single(Run(Hour, _ => [AtRisk("org/a", "org/b")]));
        Assert.Equal("+model-at-risk", message);
        Assert.Equal("org/b", _told.Diagnostics.Single(diagnostic => diagnostic.NotifiedMs == _told.SentMs).About);
    }

    [Fact]
    public void Danger_IsToldAgainEachWeek_AndOtherThingsAreNot() => Assert.Equal(
        ["+model-at-risk+donation-away", "+model-at-risk", "+model-at-risk"],
        Run(15 * 24 * Hour, _ => [AtRisk("org/a"), Away("/a")]));

    [Fact]
    public void Notes_AreNeverTold() => Assert.Empty(Run(
        24 * Hour, _ => [new Diagnostic(DiagnosticKinds.PortsClosed, "", "Closed", "Open them")]));

    [Fact]
    public void Danger_ReportedWithTheClockAhead_IsStillRepeatedWeekly()
    {
        Run(Hour, _ => [AtRisk("org/a")]);
        _nowMs -= 300 * 24 * Hour;
        Assert.Equal(2, Run(8 * 24 * Hour, _ => [AtRisk("org/a")]).Count);
    }

    [Fact]
    public void Retry_AfterTheClockIsSetBack_IsNotPostponed()
    {
        var (deliveries, receiver) =
            (new DeliveryTracker(), new Receiver("https://example.org/hook", IsHeartbeat: false));
        deliveries.RecordFailure(receiver, "timeout", _times, _nowMs);
        Assert.True(deliveries.IsBackingOff(receiver.Address, _times, _nowMs));
        Assert.False(deliveries.IsBackingOff(receiver.Address, _times, _nowMs - 300 * 24 * Hour));
    }

    [Fact]
    public void Clock_ThatIsPutBack_DoesNotSilenceIt()
    {
        Run(Hour, _ => [Away("/a")]);
        _nowMs -= 300 * 24 * Hour;
        Assert.Single(Run(Hour, _ => [Away("/a"), Away("/b")]));
    }

    /// <summary>Checks once a minute and returns the messages, with + for raised and - for resolved problems.</summary>
    private List<string> Run(long ms, Func<long, Diagnostic[]> present)
    {
        var messages = new List<string>();
        for (var minute = 0L; minute * Minute < ms; minute++)
        {
            _nowMs += Minute;
            _monotonicMs += Minute;
            var matters = Alert.FromDiagnostics(present(minute));
            _seen.Record(matters, _monotonicMs, _times.GapMs);
            if (NoticeRule.GetDueChanges(_told, matters, _seen, _times, _monotonicMs, _nowMs) is not { } news
                || !_isReachable)
                continue;
            _told = NoticeRule.RecordDelivery(_told, news, _times, _nowMs);
            messages.Add(string.Concat(
                news.Raised.Select(m => $"+{m.Diagnostic.Kind.Name}").Concat(news.Resolved.Select(t => $"-{t.Name}"))));
        }
        return messages;
    }

    private static Diagnostic Away(string path) =>
        new(DiagnosticKinds.DonationUnavailable, path, $"The donation {path} is away", "Mount it: `sudo mount -a`");

    private static Diagnostic AtRisk(params string[] models) =>
        new(DiagnosticKinds.ModelAtRisk, "", $"{models.Length} at risk", "See `weightswarm why MODEL`")
        {
            Items = models,
        };
}
