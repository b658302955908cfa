#if SIMULATION // The simulator checks this against its own counts.
namespace WeightSwarm.Simulation.Durability;
#else
namespace WeightSwarm.Node.State.Durability;
#endif

/// <summary>
/// Mean times to replace a lost replica; repair is faster when fewer replicas remain. Measured in the simulator with
/// production timings, the planner's rules and targets of two to six replicas. See docs/internals/durability.md for
/// the figures and assumptions.
/// </summary>
internal static class ReplicaRepairTimes
{
    /// <summary>Returns the mean days until the next replica is added; infinity if the target is met.</summary>
    /// <param name="target">Target replica count, at least 1.</param>
    /// <param name="copies">Remaining replicas, at least 1.</param>
    public static double GetMeanDays(int target, int copies)
    {
        if (copies >= target) return double.PositiveInfinity;
        if (copies == 1) return 0.6;
        // The first missing replica is replaced only after the grace period of three days.
        if (copies == target - 1) return 3.5;
        return 2 * copies <= target ? 0.85 : 1.7;
    }
}
