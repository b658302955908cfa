using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>How long to wait before a peer counts as silent. Longer when this node is unhealthy.</summary>
internal sealed class PeerSilenceTimeout
{
    /// <summary>How slow or poorly connected this node is, from 0 (healthy) to 8 (worst).</summary>
    public int Health { get; set; }

    /// <summary>
    /// For how many milliseconds a silent peer counts as alive while its stream stays open; 0 outside tests. The stream
    /// of a killed process closes, so its absence is noticed as soon as usual.
    /// </summary>
    public long ToleratedDelayMs { get; init; }

    public long GetSilenceMs(TimingProfile timings) => timings.ProbeMs * timings.ProbeMisses * (1 + Health);
}
