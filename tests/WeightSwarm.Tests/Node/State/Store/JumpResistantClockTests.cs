using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Tests.Node.State.Store;

public sealed class JumpResistantClockTests : IDisposable
{
    private const long Day = 86_400_000, Week = 7 * Day, Year = 365 * Day, Start = 1_800_000_000_000;

    private readonly TempFolder _folder = new();
    private readonly ManualTime _time = new(Start);
    private NodeStore _store;

    public JumpResistantClockTests() => _store = NodeStore.Open(_folder.Root, _time);

    public static TheoryData<long> ClockErrors => [Year, 30 * Year, -2 * Week, -Start];

    private long? RemainingMs => _store.Deadlines.ToUnixMs(_store.Values.Drain.Get()!.DeadlineMs) - _time.UnixMs;

    public void Dispose()
    {
        _store.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [MemberData(nameof(ClockErrors))]
    public void StartWithAWrongClock_DoesNotMoveTheDeadline(long errorMs)
    {
        Confirm();
        DrainWithinAWeek();
        _time.Advance(Day);
        Restart(errorMs);
        _store.Deadlines.Update(confirmedUnixMs: null);
        Assert.Equal(6 * Day, RemainingMs);
        _time.UnixMs -= errorMs;
        Confirm();
        Assert.Equal(6 * Day, RemainingMs);
    }

    [Theory]
    [MemberData(nameof(ClockErrors))]
    public void DeadlineAndTrash_StartedWithAWrongClock_KeepTheirDuration(long errorMs)
    {
        var key = new LocalModelKey(Hash256.Compute("model"u8), "/donation");
        _time.UnixMs += errorMs;
        _store.Models.Add(key, donation: null, []);
        _store.Models.MarkSliceVerified(key, 0);
        _store.Trash.Put(key, 0, ReleaseReason.Drain, copiesLeft: 0, unproven: true);
        DrainWithinAWeek();
        Restart(-errorMs);
        Confirm();
        _time.Advance(Day);
        Assert.Equal(6 * Day, RemainingMs);
        Assert.Equal(Day, _store.Deadlines.Read() - Assert.Single(_store.Trash.List()).TrashedMs);
    }

    [Fact]
    public void Downtime_CountsOncePeersConfirmIt()
    {
        DrainWithinAWeek();
        Confirm();
        Restart(5 * Day);
        Assert.Equal(Week, RemainingMs);
        Confirm();
        Assert.Equal(2 * Day, RemainingMs);
    }

    [Fact]
    public void Downtime_BeforeDrainRequest_DoesNotCount()
    {
        DrainWithinAWeek();
        Confirm();
        Restart(Year);
        DrainWithinAWeek();
        Confirm();
        Assert.Equal(Week, RemainingMs);
    }

    [Fact]
    public void Confirmation_FromBeforeAJump_IsIgnored()
    {
        Confirm();
        DrainWithinAWeek();
        _time.UnixMs += Year;
        _store.Deadlines.Update(confirmedUnixMs: Start);
        Assert.Equal(Week, RemainingMs);
    }

    [Fact]
    public void RunningTime_WithoutPeers_SurvivesACrash()
    {
        DrainWithinAWeek();
        _time.Advance(Week);
        _store.Deadlines.Update(confirmedUnixMs: null);
        _time.UnixMs += Year;
        using var afterCrash = NodeStore.Open(_folder.Root, _time);
        Assert.Equal(Start + Week, afterCrash.Deadlines.Read());
    }

    [Fact]
    public void Deadline_StoredByAnEarlierVersion_KeepsItsDate()
    {
        _store.Values.Drain.Save(new NodeDrainRequest(Start, Start + Week));
        _time.Advance(Day);
        using var upgraded = NodeStore.Open(_folder.Root, _time);
        Assert.Equal(Start + Week, upgraded.Deadlines.ToUnixMs(upgraded.Values.Drain.Get()!.DeadlineMs));
    }

    private void Confirm() => _store.Deadlines.Update(_time.UnixMs);

    private void DrainWithinAWeek() =>
        _store.Values.Drain.Save(new NodeDrainRequest(_time.UnixMs, _store.Deadlines.StartTimer() + Week));

    private void Restart(long clockChangeMs)
    {
        _store.Dispose();
        _time.UnixMs += clockChangeMs;
        _store = NodeStore.Open(_folder.Root, _time);
    }
}
