using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Core.Cluster.Membership;

/// <summary>How long a peer may be silent before it is missed: the longer, the less this node trusts itself.</summary>
internal sealed class Patience
{
    /// <summary>This node's local health, 0 (well) to 8.</summary>
    public int Health { get; set; }

    /// <summary>From this silence on, in ms, a peer is missed.</summary>
    public long SilenceMs(Pace pace) => pace.ProbeMs * pace.ProbeMisses * (1 + Health);
}
