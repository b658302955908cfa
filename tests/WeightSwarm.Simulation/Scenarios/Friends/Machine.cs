using System.Runtime.InteropServices;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios.Friends;

/// <summary>When a machine is regularly off.</summary>
internal enum Habit
{
    /// <summary>Never, apart from a short reboot about every two weeks.</summary>
    Server,
    /// <summary>Every night.</summary>
    Laptop,
    /// <summary>Every night and every weekend.</summary>
    Office,
}

/// <summary>A friend's machine: runs its node according to its habits, and records what really happened.</summary>
internal sealed class Machine(SimWorld world, SimNode node, SplitMix64 random)
{
    public const long Minute = 60_000, Hour = 60 * Minute, Day = 24 * Hour;

    private readonly long _wakesMs = 6 * Hour + random.NextBelow(5 * Hour);
    private readonly long _runsMs = 9 * Hour + random.NextBelow(4 * Hour);
    private readonly bool _suspends = random.NextBelow(2) == 0;
    private AbsenceHistory _history = AbsenceHistory.Empty;

    public SimNode Node => node;
    public required Habit Habit { get; init; }
    /// <summary>The failure domain.</summary>
    public required int Home { get; init; }
    /// <summary>The first day and the number of days of its owner's holiday.</summary>
    public (long FirstDay, long Days) Holiday { get; init; }

    public bool HasJoined { get; private set; }
    public long JoinedMs { get; private set; }
    public bool IsDead { get; private set; }
    /// <summary>When the machine last came on or went off.</summary>
    public long ChangedMs { get; private set; }
    /// <summary>The absences from which it has returned.</summary>
    public List<(long EndedMs, long LengthMs)> Absences { get; } = [];

    /// <summary>The slices that died with it.</summary>
    public SortedSet<(Hash256 Model, int Slice)> Destroyed { get; } = [];

    /// <summary>
    /// The longest absence that anyone may take for a habit: a quarter more than the longest in the 30 days before,
    /// rounded up to an hour.
    /// </summary>
    public long MaxUsualMs { get; private set; }
    /// <summary>The longest that everyone must: a night that has happened before, or anything that has twice.</summary>
    public long MinUsualMs { get; private set; }

    public bool IsDialable => !world.Net.Topology.BehindNat[node.Number];

    public long AwayMs => node.Awake ? 0 : Math.Max(1, world.NowMs - ChangedMs);

    /// <summary>
    /// Returns for how long this machine can know that another has been away: since the other left or, if this one was
    /// off then, soon after, or later for more than a night, since it came back.
    /// </summary>
    public long GetWitnessedMs(Machine other)
    {
        if (other.Node.Awake) return 0;
        var sinceMs = Math.Max(other.ChangedMs, JoinedMs);
        var first = Absences.FindLastIndex(absence => absence.EndedMs <= other.ChangedMs) + 1;
        foreach (var (endedMs, lengthMs) in CollectionsMarshal.AsSpan(Absences)[first..])
            if (lengthMs > Truth.NightMs || endedMs - lengthMs < sinceMs + Truth.DetectionMs)
                sinceMs = endedMs;
        return Math.Max(1, world.NowMs - sinceMs);
    }

    public override string ToString() => $"n{node.Number} ({Habit}, " + (!HasJoined ? "not joined"
        : node.Awake ? $"on for {(world.NowMs - ChangedMs) / Minute} min{(node.IsPaused ? ", capped" : "")}"
        : $"{(IsDead ? "dead" : "off")} for {AwayMs / Minute} min") + ")";

    /// <summary>Starts the node for the first time, with an invite that lists these nodes.</summary>
    public void Join(params int[] invite)
    {
        (HasJoined, ChangedMs, JoinedMs) = (true, world.NowMs, world.NowMs);
        world.Start(node.Number, invite);
        // The owner sets it up now, and leaves it on for at least an hour.
        ScheduleAbsence(Hour);
    }

    public void Die()
    {
        if (node.Awake) ChangedMs = world.NowMs;
        IsDead = true;
        if (node.Up) world.Stop(node.Number, hostToo: true);
        Destroyed.UnionWith(node.Disk.Intact.Keys);
        foreach (var key in Destroyed) node.Disk.Intact.Remove(key, out _);
    }

    /// <summary>Pauses or resumes transfers, as the monthly cap does.</summary>
    public void SetCapped(bool isCapped)
    {
        if (isCapped == node.IsPaused) return;
        if (node.Awake && isCapped) _history = _history with { AliveMs = node.Now.UnixMs };
        else if (node.Awake) ObserveUptime();
        node.SetPaused(!isCapped ? 0 : _history.AliveMs > 0 ? _history.AliveMs : SimWorld.EpochUnixMs + world.NowMs);
    }

    private void ScheduleAbsence(long notBeforeMs)
    {
        var day = world.NowMs / Day;
        var offMs = Habit == Habit.Server ? world.NowMs + random.NextBelow(28 * Day) : GetWakeMs(day) + _runsMs;
        if (offMs < world.NowMs + notBeforeMs) offMs = world.NowMs + notBeforeMs;
        do day++;
        while ((Habit == Habit.Office && day % 7 >= 5)
            || (day - Holiday.FirstDay is >= 0 and var n && n < Holiday.Days));
        var forMs = Habit == Habit.Server ? Minute + random.NextBelow(5 * Minute) : GetWakeMs(day) - offMs;
        world.In(offMs - world.NowMs, () => Leave(Math.Max(Minute, forMs)));
    }

    private long GetWakeMs(long day) => day * Day + _wakesMs + random.NextBelow(Hour);

    private void Leave(long forMs)
    {
        if (IsDead) return;
        ChangedMs = world.NowMs;
        if (!node.IsPaused) _history = _history with { AliveMs = node.Now.UnixMs };
        if (_suspends && Habit != Habit.Server) node.Sleep(forMs, countsSleep: true);
        else world.Stop(node.Number, hostToo: true);
        world.In(forMs, Return);
    }

    private void Return()
    {
        if (IsDead) return;
        Absences.Add((world.NowMs, world.NowMs - ChangedMs));
        ChangedMs = world.NowMs;
        var longest = Absences.Where(a => a.EndedMs >= world.NowMs - 30 * Day).Select(a => a.LengthMs)
            .Where(ms => ms is > 30 * Minute and <= Truth.GraceMs).OrderDescending().ToList();
        MaxUsualMs = longest is [var most, ..] ? Math.Min(Truth.GraceMs, most * 5 / 4 + Hour) : 0;
        MinUsualMs = Math.Max(Math.Min(longest.FirstOrDefault(), Truth.NightMs), longest.ElementAtOrDefault(1));
        if (!node.IsPaused) ObserveUptime();
        if (node.Up) Describe();
        else node.Start();
        ScheduleAbsence(Minute);
    }

    private void ObserveUptime()
    {
        _history = _history.Observe(node.Now.UnixMs);
        node.UsualAbsenceMs = _history.UsualMs;
    }

    private void Describe()
    {
        node.UpdateDescription();
        node.Transfers.ReportCapacity();
    }
}
