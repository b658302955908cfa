using WeightSwarm.Core.Cluster.Membership;
using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Replication.Planning;

/// <summary>
/// Circuit breaker that holds back repairs during a mass outage. While it is open, only the slices closest to being
/// lost (<c>LastCopy</c> and <c>FewCopies</c>) are repaired.
/// <para>If a third of the network disappears within an hour, the cause is probably a broken link or a bad release, and
/// re-replicating everything would overload the remaining nodes for no benefit.
/// The breaker opens when the number of recently seen nodes falls below 85 % of its three-day moving average.
/// It also opens when this node reaches fewer than half of the nodes it monitors, since it is then the one that is cut
/// off. The average adapts, so a permanent loss is eventually repaired. Ceph has the same rule
/// (mon_osd_min_in_ratio).</para> <para>When 30 % of 2,000 simulated nodes failed permanently, a three-day average kept
/// the breaker open for 2.7 days, less than the grace period, and full repair took 4.3 days. A seven-day average kept
/// it open for six days, and repair took 8.2. A 48-hour outage of 40 % costs the same with both.</para> <para>One
/// failure among five nodes is 20 % but no mass outage, so at least <see cref="MinMissingNodes"/> nodes must be
/// missing. A small network (<see cref="SwarmView.IsSmall"/>) suspends only its deletions and audit verdicts, never a
/// copy.</para> <para>The average is a += (x - a) * dt / (window + dt), the implicit form of the exponentially weighted
/// mean, which is stable for every dt. It has 32 fractional bits.</para>
/// </summary>
internal sealed class OutageCircuitBreaker(TimingProfile timings)
{
    /// <summary>Minimum number of missing nodes for the circuit breaker to treat an outage as a mass outage.</summary>
    public const int MinMissingNodes = 3;

    private const int SeenPercent = 85;
    private const int FractionBits = 32;

    private Int128 _average;
    private long? _lastMs;

    /// <summary>Moving average of the number of recently seen nodes, rounded down.</summary>
    public long AverageSeen => (long)(_average >> FractionBits);

    /// <summary>
    /// Counts the nodes that have recently served, so that nights, weekends and short pauses are not losses. New
    /// ones are excluded, or an attacker could halt all repairs by starting and stopping many nodes.
    /// </summary>
    public static int CountRecentlySeen(SwarmView view, Instant now) =>
        view.Nodes.Values.Count(node => IsRecentlySeen(view, node, now));

    /// <summary>
    /// Takes the members that a block or the loss of an approval has excluded between two views out of the average.
    /// They are not missing, and an outage among the others keeps its share.
    /// </summary>
    public void OnRosterChanged(SwarmView before, SwarmView after, Instant now)
    {
        var seen = before.Nodes.Values.Where(node => IsRecentlySeen(before, node, now)).ToList();
        var excluded = seen.Count(
            node => node.Id != after.Self && after.FindMember(node.Id) is { } member && !IsTrusted(member, now));
        if (excluded > 0) _average = _average * (seen.Count - excluded) / seen.Count;
    }

    /// <summary>
    /// Updates the breaker and returns whether it is open. Call it about once per planner pass. <paramref name="seen"/>
    /// comes from <see cref="CountRecentlySeen"/>. This node probes <paramref name="monitored"/> peers, of which
    /// <paramref name="reached"/> respond.
    /// </summary>
    public bool Observe(int seen, int reached, int monitored, Instant now)
    {
        UpdateAverage(seen, now.MonotonicMs);
        var isCutOff = monitored - reached >= MinMissingNodes && 2 * reached < monitored;
        var missing = _average - ((Int128)seen << FractionBits);
        var few = ((Int128)seen << FractionBits) * 100 < _average * SeenPercent;
        var isMassOutage = few && missing >= (Int128)MinMissingNodes << FractionBits;
        return isCutOff || isMassOutage;
    }

    private static bool IsRecentlySeen(SwarmView view, NodeView node, Instant now)
    {
        if (node.Id == view.Self) return true;
        var toleratedMs = Math.Max(view.Policy.Timings.RecentMs, node.UsualAbsenceMs);
        return IsTrusted(node, now) && node.GetAwayMs(now) <= toleratedMs;
    }

    // A member may be unconfirmed only because its witnesses are in the outage.
    private static bool IsTrusted(NodeView node, Instant now) =>
        !node.IsOnProbation(now) && node.Standing is MemberStanding.Counted or MemberStanding.Unconfirmed;

    private void UpdateAverage(int seen, long nowMs)
    {
        var reading = (Int128)seen << FractionBits;
        if (_lastMs is not { } last) _average = reading;
        else if (nowMs > last)
            _average += (reading - _average) * (nowMs - last) / (timings.BreakerWindowMs + nowMs - last);
        _lastMs = nowMs;
    }
}
