using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Tests.Core.Common.Policies;

public sealed class AbsenceHistoryTests
{
    private const long Hour = 3_600_000, Start = 1_800_000_000_000;

    [Theory]
    [InlineData(0)] // a new machine
    [InlineData(0, 0.2, 0.4)] // reboots
    [InlineData(15, 12.0)] // one night is enough
    [InlineData(18, 10.0, 14.0, 9.0)]
    [InlineData(20, 62.0, 12.0)] // one long outage is no habit
    [InlineData(72, 62.0, 12.0, 62.0)] // weekends are
    [InlineData(15, 12.0, 200.0, 200.0)] // holidays
    public void UsualMs_FollowsTheAbsences(int usualHours, params double[] absenceHours)
    {
        var history = AbsenceHistory.Empty.Observe(Start);
        foreach (var hours in absenceHours) history = history.Observe(history.AliveMs + (long)(hours * Hour));

        Assert.Equal(usualHours * Hour, history.UsualMs);
    }

    [Fact]
    public void UsualMs_AfterThirtyDaysWithoutAbsence_IsZeroAgain()
    {
        var history = AbsenceHistory.Empty.Observe(Start).Observe(Start + 12 * Hour);
        for (var step = 0; step < 30 * 24 * 4; step++) history = history.Observe(history.AliveMs + Hour / 4);
        Assert.Equal(15 * Hour, history.UsualMs);

        Assert.Equal(0, history.Observe(history.AliveMs + Hour / 4).UsualMs);
    }

    [Fact]
    public void Observe_ClockSetBack_IsNoAbsence() =>
        Assert.Empty(AbsenceHistory.Empty.Observe(Start).Observe(Start - 12 * Hour).Absences);
}
