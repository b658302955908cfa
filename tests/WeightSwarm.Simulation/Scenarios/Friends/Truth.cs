using WeightSwarm.Core.Common.Values;
using WeightSwarm.Simulation.World;
using static WeightSwarm.Simulation.Scenarios.Friends.Machine;

namespace WeightSwarm.Simulation.Scenarios.Friends;

/// <summary>
/// What is really the case, for the oracles. It is computed from the machines and the times in the manual, and never
/// from a node's view or Core's rules, so that a fault there cannot hide itself.
/// </summary>
internal static class Truth
{
    public const long GraceMs = 72 * Hour, NightMs = 16 * Hour, ProbationMs = 21 * Day;

    /// <summary>How long a running node may take to notice that another has gone or come back.</summary>
    public const long DetectionMs = 30 * Minute;

    public static IEnumerable<(Hash256 Model, int Slice)> GetSlices(this SimWorld world) =>
        world.Entries.SelectMany(entry => Enumerable.Range(0, entry.Slices).Select(slice => (entry.ModelId, slice)));

    /// <summary>Whether the machine has the slice, or had it when it died.</summary>
    public static bool Had(this Machine machine, (Hash256 Model, int Slice) key) =>
        machine.IsDead ? machine.Destroyed.Contains(key) : machine.Node.Disk.Has(key.Model, key.Slice);

    /// <summary>
    /// Returns for how long an observer can know that another machine has been away. Two machines behind NAT see each
    /// other only through the dialable ones.
    /// </summary>
    public static long GetKnownAbsenceMs(this Machine[] machines, Machine observer, Machine other)
    {
        var knownMs = observer.GetWitnessedMs(other);
        if (knownMs > 0 && !observer.IsDialable && !other.IsDialable)
            foreach (var hub in machines.Where(machine => machine is { IsDialable: true, HasJoined: true }))
                knownMs = Math.Min(knownMs, hub.GetWitnessedMs(other));
        return knownMs;
    }

    /// <summary>Counts the homes in which a machine that meets the condition has or had the slice.</summary>
    public static int CountHomes(this Machine[] machines, (Hash256, int) key, Func<Machine, bool> counts)
    {
        var homes = 0UL;
        foreach (var machine in machines)
            if (machine.Had(key) && counts(machine))
                homes |= 1UL << machine.Home;
        return System.Numerics.BitOperations.PopCount(homes);
    }
}
