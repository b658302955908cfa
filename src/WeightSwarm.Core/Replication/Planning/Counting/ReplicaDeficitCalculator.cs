using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Replication.Planning.Counting;

/// <summary>The replica counts of one slice, the inputs of <see cref="ReplicaDeficitCalculator"/>'s formula.</summary>
/// <param name="Target">Target number of replicas (N).</param>
/// <param name="Durable">Replicas that count towards the target: online, or offline within the grace period
/// (D).</param>
/// <param name="Recent">Durable replicas seen within <see cref="TimingProfile.RecentMs"/>, or away as usual
/// (R).</param>
/// <param name="Online">Durable replicas seen within <see cref="TimingProfile.OnlineMs"/> (O).</param>
/// <param name="Claims">Replicas being fetched (P).</param>
/// <param name="StayingDurable">Durable replicas that their node is not giving up.</param>
/// <param name="StayingRecent">Recent replicas that their node is not giving up.</param>
internal readonly record struct ReplicaCounts(
    int Target, int Durable, int Recent, int Online, int Claims, int StayingDurable, int StayingRecent)
{
    /// <summary>How many of the <see cref="Recent"/> replicas have gone offline in a correlated failure.</summary>
    public int Correlated { get; init; }

    /// <summary>How many of the <see cref="Recent"/> replicas are on nodes that are away as they usually are.</summary>
    public int Sleeping { get; init; }

    /// <summary>Replicas that are online, or expected back because their holder is only away as usual (E).</summary>
    public int Expected => Online + Sleeping;

    /// <summary>Whether the slice depends on one replica, or on none, because of absences that are not usual.</summary>
    public bool IsExposed => Expected < Math.Min(2, Target);

    /// <summary>The number of replicas that determines the urgency class.</summary>
    public int Reliable => Math.Min(Recent - Correlated, IsExposed ? 2 : int.MaxValue);

    /// <summary>Returns the sums of the counts, with the same target.</summary>
    public ReplicaCounts Add(in ReplicaCounts other) => this with
    {
        Durable = Durable + other.Durable,
        Recent = Recent + other.Recent,
        Online = Online + other.Online,
        Claims = Claims + other.Claims,
        StayingDurable = StayingDurable + other.StayingDurable,
        StayingRecent = StayingRecent + other.StayingRecent,
        Correlated = Correlated + other.Correlated,
        Sleeping = Sleeping + other.Sleeping,
    };
}

/// <summary>
/// Computes how many additional replicas a model slice needs, and how urgently.
/// <para>An offline node is usually only switched off, so its replica counts for days. The fewer replicas remain, the
/// riskier it is to wait, so a repair starts earlier if at most half were seen in the last day, or if fewer than two
/// are online or expected back. This has the low traffic of a long grace period and the low loss rate of a short one.
/// With the letters of <see cref="ReplicaCounts"/>:</para>
/// <code>need = max(0, N - D - P, ceil((N+1)/2) - R - P, (E &lt; min(2, N) and P = 0) ? 1 : 0)</code>
/// <para>In this formula only, D and R exclude replicas on draining nodes, so the need is one higher until a
/// replacement is verified. With all replicas online, the need is max(0, N - D - P) for every N.</para>
/// <para>Replicas affected by a correlated failure (<see cref="CorrelatedFailureDetector"/>) are not expected back, and
/// do not count for the urgency class.</para>
/// </summary>
internal static class ReplicaDeficitCalculator
{
    public static int ComputeNeed(ReplicaCounts c)
    {
        var durable = c.Target - c.StayingDurable - c.Claims;
        var recent = (c.Target + 2) / 2 - c.StayingRecent - c.Claims;
        var online = c.IsExposed && c.Claims == 0 ? 1 : 0;
        return Math.Max(0, Math.Max(Math.Max(durable, recent), online));
    }

    public static RepairUrgency GetClass(ReplicaCounts counts) => GetClass(counts.Target, counts.Reliable);

    /// <summary>
    /// Returns the repair urgency, from LastCopy (highest) to BelowTarget, of a slice with this many recently seen
    /// replicas. Ignores fetches in progress, because their timeouts depend on the urgency.
    /// </summary>
    public static RepairUrgency GetClass(int target, int recent) =>
        recent <= 1 ? RepairUrgency.LastCopy
        : recent == 2 || 3 * recent < target ? RepairUrgency.FewCopies
        : RepairUrgency.BelowTarget;

    /// <summary>
    /// Returns a slice's repair urgency, or none if no replica is needed. <paramref name="physical"/> counts the
    /// replicas that are not about to be deleted, ignoring failure domains. If they meet the target, BelowTarget
    /// becomes the less urgent PoorSpread.
    /// </summary>
    public static RepairUrgency GetUrgency(ReplicaCounts counts, int need, int physical)
    {
        if (need == 0) return RepairUrgency.None;
        var urgency = GetClass(counts);
        return urgency == RepairUrgency.BelowTarget && physical >= counts.Target ? RepairUrgency.PoorSpread : urgency;
    }
}
