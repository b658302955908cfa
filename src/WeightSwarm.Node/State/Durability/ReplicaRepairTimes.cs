#if SIMULATION // The simulator checks this against its own counts.
namespace WeightSwarm.Simulation.Durability;
#else
namespace WeightSwarm.Node.State.Durability;
#endif

/// <summary>
/// Mean times to replace a lost replica; repair is faster when fewer replicas remain. Measured in the simulator with
/// production timings, the planner's rules and targets of three to six replicas. See docs/internals/durability.md for
/// the figures and assumptions.
/// </summary>
internal static class ReplicaRepairTimes
{
    /// <summary>Returns the mean days until the next replica is added; infinity if the target is met.</summary>
    /// <param name="target">Target replica count, at least 1.</param>
    /// <param name="copies">Remaining replicas, at least 1.</param>
    public static double GetMeanDays(int target, int copies) =>
        copies >= target ? double.PositiveInfinity
        : copies == 1 ? (target == 2 ? 0.2 : 0.55)
        // Two of three is not a deficit until the third has been absent for three days, or one of the two is asleep.
        : (target, copies) == (3, 2) ? 1.45
        : copies == target - 1 ? 2.5
        : 2 * copies <= target ? 0.8
        : 1.3;
}
