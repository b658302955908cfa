using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Pausing;

public sealed class WorkPauseGateTests : IDisposable
{
    private const long Noon = 1_800_014_400_000, Hour = 3_600_000;

    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(Noon);

    [Fact]
    public void ManualPause_SurvivesRestart_AndExpires()
    {
        using (var store = NodeStore.Open(_folder.Root, _time))
            new ManualPauseCondition(store, new Clock(_time)).Set(new NodePauseRequest(Noon + 2 * Hour));
        using var reopened = NodeStore.Open(_folder.Root, _time);
        var pause = new ManualPauseCondition(reopened, new Clock(_time));
        using var gate = new WorkPauseGate([pause]);
        Assert.Equal(Noon + 2 * Hour, Assert.Single(gate.Reasons).UntilMs);
        _time.UnixMs += 2 * Hour - 1;
        gate.Refresh();
        Assert.True(gate.IsPaused);
        _time.UnixMs += 1;
        gate.Refresh();
        Assert.False(gate.IsPaused);
        // Only the wall clock advanced, and it turns out to have been wrong.
        _time.UnixMs = Noon;
        gate.Refresh();
        Assert.True(gate.IsPaused);
    }

    [Fact]
    public void ManualPause_WithoutEnd_LastsUntilResume()
    {
        using var store = NodeStore.Open(_folder.Root, _time);
        var pause = new ManualPauseCondition(store, new Clock(_time));
        pause.Set(new NodePauseRequest(null));
        _time.UnixMs += 10_000 * Hour;
        Assert.Null(pause.Check()!.UntilMs);
        pause.Set(null);
        Assert.Null(pause.Check());
        Assert.Null(store.Values.Pause.Get());
    }

    [Fact]
    public void ManualPause_SetWithClockAhead_EndsAfterItsDuration()
    {
        var time = new ManualTime(Noon + 9000 * Hour);
        using var store = NodeStore.Open(_folder.Root, time);
        new ManualPauseCondition(store, new Clock(time)).Set(new NodePauseRequest(time.UnixMs + 2 * Hour));
        time.UnixMs = Noon;
        var pause = new ManualPauseCondition(store, new Clock(time));
        Assert.Equal(Noon + 2 * Hour, pause.Check()?.UntilMs);
        time.Advance(2 * Hour);
        Assert.Null(pause.Check());
        Assert.Null(new ManualPauseCondition(store, new Clock(time)).Check());
    }

    [Fact]
    public void ExpiredManualPause_StaysExpired_WhenBootClockIsInThePast()
    {
        using var store = NodeStore.Open(_folder.Root, _time);
        store.Values.Pause.Save(new NodePauseRequest(Noon - Hour));
        Assert.Null(new ManualPauseCondition(store, new Clock(_time)).Check());
        _time.UnixMs = 30_000;
        Assert.Null(new ManualPauseCondition(store, new Clock(_time)).Check());
    }

    [Fact]
    public void Gate_WithSeveralReasons_OpensAfterTheLast()
    {
        var (a, b) = (new FakeSource("a"), new FakeSource("b"));
        using var gate = new WorkPauseGate([a, b]);
        var (pauseToken, open) = (gate.PauseToken, gate.WaitUntilOpenAsync(default));
        Assert.True(open.IsCompletedSuccessfully);
        (a.IsOn, b.IsOn) = (true, true);
        gate.Refresh();
        Assert.True(pauseToken.IsCancellationRequested);
        Assert.Equal(["a", "b"], gate.Reasons.Select(reason => reason.Name));
        var waiting = gate.WaitUntilOpenAsync(default);
        a.IsOn = false;
        gate.Refresh();
        Assert.False(waiting.IsCompleted);
        b.IsOn = false;
        gate.Refresh();
        Assert.True(waiting.IsCompletedSuccessfully);
        Assert.False(gate.PauseToken.IsCancellationRequested);
    }

    public void Dispose() => _folder.Dispose();

    private sealed class FakeSource(string name) : IPauseCondition
    {
        public bool IsOn { get; set; }

        public PauseReason? Check() => IsOn ? new PauseReason(name, "", "") : null;
    }
}
