using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Simulation.Trims;

/// <summary>The rule by which holders decide to release.</summary>
internal enum TrimRule
{
    /// <summary>A holder that sees surplus replicas deletes its own after a random delay of up to an hour.</summary>
    Naive,
    /// <summary>The product's release rule.</summary>
    Ticketed,
    /// <summary>
    /// The product's rule without the holder's own ticket in responses: only what the theorem in
    /// docs/internals/deletion.md assumes.
    /// </summary>
    TicketedByGossipAlone,
}

/// <summary>Parameters of a trial's random faults. Times are in milliseconds.</summary>
internal sealed record TrimSetting
{
    public TrimRule Rule { get; init; } = TrimRule.Ticketed;
    public TimingProfile Timings { get; init; } = TimingProfile.Real;
    /// <summary>Replica target (N).</summary>
    public int Copies { get; init; } = 5;
    /// <summary>Maximum number of initial replicas above N + h, or above two with <see cref="LeavesTwo"/>.</summary>
    public int MaxSurplus { get; init; } = 8;
    /// <summary>Maximum propagation delay of a record between holders (tau).</summary>
    public long DelayMs { get; init; } = 5 * 60_000;
    /// <summary>Largest difference between two clocks (sigma).</summary>
    public long SkewMs { get; init; } = 20 * 60_000;
    /// <summary>All holders start within this time.</summary>
    public long StartMs { get; init; } = 60_000;
    /// <summary>Percentage of holders that are dead but believed present.</summary>
    public int DeadPercent { get; init; } = 10;
    /// <summary>Percentage of trials with a partition.</summary>
    public int PartitionPercent { get; init; } = 30;
    /// <summary>Percentage of holders that release at their owner's request instead of trimming.</summary>
    public int DrainPercent { get; init; }
    /// <summary>Whether two proofs are enough: for a drain that nobody can take, and otherwise in a rescue.</summary>
    public bool LeavesTwo { get; init; }
    /// <summary>Duration of a trial.</summary>
    public long HorizonMs { get; init; } = 30L * 3_600_000;
}

/// <summary>The result of one trial.</summary>
/// <param name="Floor">Replicas that had to remain.</param>
/// <param name="MinCopies">Minimum number of intact replicas at any time.</param>
/// <param name="Remaining">Intact replicas at the end.</param>
/// <param name="Released">Replicas released.</param>
internal readonly record struct TrimOutcome(int Floor, int MinCopies, int Remaining, int Released);
