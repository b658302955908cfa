using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.Monitoring.Notifications;

/// <summary>Simulates a recipient in virtual time: checks once a minute and records its notifications.</summary>
public sealed class NotificationSchedulerTests
{
    private const long Minute = 60_000, Hour = 60 * Minute;

    private readonly NotificationTimings _times = NotificationTimings.FromTimings(TimingProfile.Real);
    private readonly List<string> _subjects = [];
    private AlertTracker _tracker = new();
    private NotificationHistory _history = NotificationHistory.Empty;
    private long _nowMs = 1_800_000_000_000;
    private long _monotonicMs = 86_400_000;
    private bool _isReachable = true;

    [Fact]
    public void Diagnostic_NotifiesOnceWhenRaised_AndOnceWhenResolved()
    {
        var away = Unavailable("/a");
        Assert.Equal(["+donation-away"], Run(24 * Hour, _ => [away]));
        Assert.Equal(["-donation-away"], Run(24 * Hour, _ => []));
        Assert.Equal(["+donation-away"], Run(24 * Hour, _ => [away]));
    }

    [Fact]
    public void DeferredItem_IsNeitherRaisedNorResolved()
    {
        var (due, deferred) = (AtRisk("a"), AtRisk("a") with { Deferred = ["a"] });
        Assert.Empty(Run(16 * Hour, _ => [deferred]));
        // A laptop that has just woken needs a few minutes to start its repair.
        Assert.Empty(Run(Hour, minute => [minute < 3 ? due : deferred]));
        Assert.Equal(["+model-at-risk"], Run(Hour, _ => [due]));
        Assert.Empty(Run(8 * Hour, _ => [deferred]));
        Assert.Equal(["-model-at-risk"], Run(Hour, _ => []));
    }

    [Fact]
    public void TransientDiagnostic_DoesNotNotify() =>
        Assert.Empty(Run(Hour, minute => minute < 3 ? [Unavailable("/a")] : []));

    [Fact]
    public void SimultaneousDiagnostics_ProduceOneMessage()
    {
        var storm = Enumerable.Range(0, 50).Select(disk => Unavailable($"/{disk}")).ToArray();
        Assert.Equal([string.Concat(Enumerable.Repeat("+donation-away", 50))], Run(Hour, _ => storm));
    }

    [Fact]
    public void ContinuousNewDiagnostics_NotifyWithBackoff()
    {
        // Another disk fails every minute for eight hours.
        var messages = Run(
            8 * Hour, minute => [.. Enumerable.Range(0, (int)minute).Select(disk => Unavailable($"/{disk}"))]);
        Assert.InRange(messages.Count, 4, 7);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(7)]
    [InlineData(40)]
    [InlineData(100)]
    public void FlappingDiagnostic_NotifiesAFewTimesADay(int minutes)
    {
        var messages = Run(24 * Hour, minute => minute / minutes % 2 == 0 ? [Unavailable("/a")] : []);
        Assert.InRange(messages.Count, 1, 6);
        Assert.StartsWith("+", messages[0], StringComparison.Ordinal);
    }

    [Fact]
    public void Restart_RepeatsNothing()
    {
        Assert.Single(Run(Hour, _ => [Unavailable("/a")]));
        _tracker = new AlertTracker();
        // A daemon that has just started misses some problems in its first checks.
        Assert.Empty(Run(Hour, minute => minute < 5 ? [] : [Unavailable("/a")]));
    }

    [Fact]
    public void UndeliveredAlert_IsRetried_UnlessResolved()
    {
        _isReachable = false;
        Run(Hour, _ => [Unavailable("/a"), Unavailable("/b")]);
        Run(Hour, _ => [Unavailable("/b")]);
        _isReachable = true;
        Assert.Equal(["+donation-away"], Run(Hour, _ => [Unavailable("/b")]));
    }

    [Fact]
    public void AdditionalModelAtRisk_NotifiesAgain()
    {
        Run(Hour, _ => [AtRisk("org/a")]);
        var message = Assert.Single(Run(Hour, _ => [AtRisk("org/a", "org/b")]));
        Assert.Equal("+model-at-risk", message);
        Assert.Equal(
            "org/b", _history.Diagnostics.Single(diagnostic => diagnostic.NotifiedMs == _history.SentMs).About);
    }

    [Fact]
    public void LossOfALastCopy_NotifiesAgain_AndResolvesNothing()
    {
        Run(Hour, _ => [AtRisk("org/a")]);
        var lost = AtRisk("org/a") with { Kind = ModelRiskMessages.GetKind(ModelCondition.Lost, 1) };
        Assert.Equal(["+model-at-risk"], Run(24 * Hour, _ => [lost]));
    }

    [Fact]
    public void SecondLoss_NotifiesAgain_EvenAfterARestart()
    {
        var lost = AtRisk("org/a") with { Kind = ModelRiskMessages.Lost };
        Assert.Single(Run(2 * Hour, _ => [lost]));
        Assert.Equal(["+model-at-risk"], Run(2 * Hour, _ => [AtRisk("org/a")]));
        _tracker = new AlertTracker();
        Assert.Equal(["+model-at-risk"], Run(2 * Hour, _ => [lost]));
    }

    [Fact]
    public void TransientLoss_DoesNotNotify()
    {
        var lost = AtRisk("org/a") with { Kind = ModelRiskMessages.Lost };
        Run(Hour, _ => [AtRisk("org/a")]);
        Assert.Empty(Run(Hour, minute => [minute < 3 ? lost : AtRisk("org/a")]));
    }

    [Theory]
    [InlineData(Severity.Note)]
    [InlineData(Severity.Attention)]
    public void LastCopy_IsNotDelayed_ByAMessageAboutSomethingLess(Severity severity)
    {
        var lesser = Changed with { Kind = Changed.Kind with { Severity = severity } };
        Assert.Equal(["+origin-changed"], Run(6 * Minute, _ => [lesser]));
        Assert.Equal(["+model-at-risk"], Run(6 * Minute, _ => [lesser, AtRisk("org/a")]));
    }

    [Fact]
    public void LastCopy_DelaysAnother_ButNotALoss()
    {
        Assert.Single(Run(6 * Minute, _ => [AtRisk("org/a")]));
        Assert.Empty(Run(6 * Minute, _ => [AtRisk("org/a", "org/b")]));
        var lost = AtRisk("org/a") with { Kind = ModelRiskMessages.Lost };
        Assert.Single(Run(6 * Minute, _ => [lost, AtRisk("org/b")]));
    }

    [Fact]
    public void NoteThatStartsFirst_FollowsTheLastCopy_InOneMessage() => Assert.Equal(
        ["+model-at-risk+origin-changed"], Run(Hour, minute => minute < 2 ? [Changed] : [Changed, AtRisk("org/a")]));

    [Fact]
    public void Loss_PrecedesAnOlderLastCopy()
    {
        var lost = AtRisk("org/b") with { Kind = ModelRiskMessages.Lost };
        Assert.Equal(["org/b", "org/a"], Alert.FromDiagnostics([AtRisk("org/a"), lost]).Select(alert => alert.About));
    }

    [Fact]
    public void NoteThatBecomesADanger_IsSentAgain()
    {
        Assert.Single(Run(6 * Minute, _ => [AtRisk("org/a") with { Kind = ModelRiskMessages.FirstCopy }]));
        Assert.Equal(["+model-at-risk"], Run(6 * Minute, _ => [AtRisk("org/a")]));
        Assert.Empty(Run(24 * Hour, _ => [AtRisk("org/a")]));
    }

    [Fact]
    public void AllProblemsResolved_IsNotSent_WhileADeferredOneIsOpen()
    {
        Run(Hour, _ => [Unavailable("/a")]);
        Run(Hour, _ => [AtRisk("org/a") with { Deferred = ["org/a"] }]);
        Assert.Equal(["donation away", "donation away: resolved"], _subjects);
    }

    [Fact]
    public void AllProblemsResolved_IsSentOnce_AfterTheLastOfThem()
    {
        Run(Hour, _ => [Unavailable("/a"), Unavailable("/b")]);
        Run(2 * Hour, minute => minute < 10 ? [Unavailable("/b")] : []);
        Assert.Equal(["donation away", "donation away: resolved", "all problems resolved"], _subjects);
    }

    [Fact]
    public void OnlyDanger_IsRepeatedWeekly() => Assert.Equal(
        ["+model-at-risk+donation-away", "+model-at-risk", "+model-at-risk"],
        Run(15 * 24 * Hour, _ => [AtRisk("org/a"), Unavailable("/a")]));

    [Fact]
    public void Notes_NeverNotify() => Assert.Empty(Run(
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
            (new NotificationFailureTracker(),
                new NotificationRecipient("https://example.org/hook", IsHeartbeat: false));
        deliveries.RecordFailure(receiver, "timeout", _times, _nowMs);
        Assert.True(deliveries.IsBackingOff(receiver.Address, _times, _nowMs));
        Assert.False(deliveries.IsBackingOff(receiver.Address, _times, _nowMs - 300 * 24 * Hour));
    }

    [Fact]
    public void ClockSetBack_DoesNotSuppressNotifications()
    {
        Run(Hour, _ => [Unavailable("/a")]);
        _nowMs -= 300 * 24 * Hour;
        Assert.Single(Run(Hour, _ => [Unavailable("/a"), Unavailable("/b")]));
    }

    /// <summary>Checks once a minute and returns the messages, with + for raised and - for resolved problems.</summary>
    private List<string> Run(long ms, Func<long, Diagnostic[]> present)
    {
        var messages = new List<string>();
        for (var minute = 0L; minute * Minute < ms; minute++)
        {
            _nowMs += Minute;
            _monotonicMs += Minute;
            var alerts = Alert.FromDiagnostics(present(minute));
            _tracker.Record(alerts, _monotonicMs, _times.GapMs);
            if (NotificationScheduler.GetDueChanges(
                _history, alerts, _tracker, _times, _monotonicMs, _nowMs) is not { } changes
                || !_isReachable)
                continue;
            _history = NotificationScheduler.RecordDelivery(_history, changes, _times, _nowMs);
            _subjects.Add(Notification.FromChanges(changes, "nas").Title["WeightSwarm on nas: ".Length..]);
            messages.Add(string.Concat(
                changes.Raised.Select(m => $"+{m.Diagnostic.Kind.Name}")
                    .Concat(changes.Resolved.Select(t => $"-{t.Name}"))));
        }
        return messages;
    }

    private static Diagnostic Changed =>
        new(DiagnosticKinds.OriginChanged, "", "org/c is gone", "See `weightswarm health`") { Items = ["org/c"] };

    private static Diagnostic Unavailable(string path) =>
        new(DiagnosticKinds.DonationUnavailable, path, $"The donation {path} is away", "Mount it: `sudo mount -a`");

    private static Diagnostic AtRisk(params string[] models) =>
        new(DiagnosticKinds.ModelAtRisk, "", $"{models.Length} at risk", "See `weightswarm why MODEL`")
        {
            Items = models,
        };
}
