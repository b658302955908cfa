using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Tests.Node.State.Store;

namespace WeightSwarm.Tests.Node.Networking.Pausing;

public sealed class WorkGateTests : IDisposable
{
    private const long Noon = 1_800_014_400_000, Hour = 3_600_000;

    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(Noon);

    [Fact]
    public void OwnersPause_OutlivesTheStore_AndEndsByItself()
    {
        using (var store = NodeStore.Open(_folder.Root, _time))
            new OwnersPause(store, new Clock(_time)).Set(new PauseOrder(Noon + 2 * Hour));
        using var again = NodeStore.Open(_folder.Root, _time);
        var pause = new OwnersPause(again, new Clock(_time));
        using var gate = new WorkGate([pause]);
        Assert.Equal(Noon + 2 * Hour, Assert.Single(gate.Reasons).UntilMs);
        _time.UnixMs += 2 * Hour - 1;
        gate.Look();
        Assert.True(gate.IsPaused);
        _time.UnixMs += 1;
        gate.Look();
        Assert.False(gate.IsPaused);
        // Only the wall clock advanced, and it turns out to have been wrong.
        _time.UnixMs = Noon;
        gate.Look();
        Assert.True(gate.IsPaused);
    }

    [Fact]
    public void OwnersPause_WithoutAnEnd_LastsUntilResume()
    {
        using var store = NodeStore.Open(_folder.Root, _time);
        var pause = new OwnersPause(store, new Clock(_time));
        pause.Set(new PauseOrder(null));
        _time.UnixMs += 10_000 * Hour;
        Assert.Null(pause.Look()!.UntilMs);
        pause.Set(null);
        Assert.Null(pause.Look());
        Assert.Null(store.Pause.Get());
    }

    [Fact]
    public void OwnersPause_SetWithTheClockAhead_EndsAfterItsDuration()
    {
        var time = new ManualTime(Noon + 9000 * Hour);
        using var store = NodeStore.Open(_folder.Root, time);
        new OwnersPause(store, new Clock(time)).Set(new PauseOrder(time.UnixMs + 2 * Hour));
        time.UnixMs = Noon;
        var pause = new OwnersPause(store, new Clock(time));
        Assert.Equal(Noon + 2 * Hour, pause.Look()?.UntilMs);
        time.Advance(2 * Hour);
        Assert.Null(pause.Look());
        Assert.Null(new OwnersPause(store, new Clock(time)).Look());
    }

    [Fact]
    public void OwnersPause_ThatHasEnded_DoesNotReturnWithABootInThePast()
    {
        using var store = NodeStore.Open(_folder.Root, _time);
        store.Pause.Save(new PauseOrder(Noon - Hour));
        Assert.Null(new OwnersPause(store, new Clock(_time)).Look());
        _time.UnixMs = 30_000;
        Assert.Null(new OwnersPause(store, new Clock(_time)).Look());
    }

    [Fact]
    public void Gate_WithSeveralReasons_OpensAfterTheLast()
    {
        var (a, b) = (new Source("a"), new Source("b"));
        using var gate = new WorkGate([a, b]);
        var (moving, open) = (gate.Moving, gate.OpenAsync(default));
        Assert.True(open.IsCompletedSuccessfully);
        (a.IsOn, b.IsOn) = (true, true);
        gate.Look();
        Assert.True(moving.IsCancellationRequested);
        Assert.Equal(["a", "b"], gate.Reasons.Select(reason => reason.Name));
        var waiting = gate.OpenAsync(default);
        a.IsOn = false;
        gate.Look();
        Assert.False(waiting.IsCompleted);
        b.IsOn = false;
        gate.Look();
        Assert.True(waiting.IsCompletedSuccessfully);
        Assert.False(gate.Moving.IsCancellationRequested);
    }

    public void Dispose() => _folder.Dispose();

    private sealed class Source(string name) : IPauseSource
    {
        public bool IsOn { get; set; }

        public PauseReason? Look() => IsOn ? new PauseReason(name, "", "") : null;
    }
}
