using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Replication.Planning.Forecasts;

namespace WeightSwarm.Web.Publishing;

/// <summary>The network's totals that a site shows. They identify no node.</summary>
/// <param name="Nodes">The members whose copies count, with or without a donation.</param>
/// <param name="DonatedBytes">The sum of their donations. Each declares its own, so it may exceed a long.</param>
/// <param name="NeededBytes">A lower bound of the further space that the missing copies need; may be 0.</param>
internal sealed record SiteCapacity(int Nodes, decimal DonatedBytes, long NeededBytes)
{
    /// <summary>Whether a volunteer's space counts only once the founder or a curator has approved the node.</summary>
    public bool RequiresApproval { get; init; }

    public static SiteCapacity Compute(SwarmView view, Instant now)
    {
        // An offline node counts for as long as its copies do, so that the totals do not change every night.
        var nodes = view.Nodes.Values
            .Where(node => node is { IsCounted: true, Draining: false })
            .Where(node => node.GetAwayMs(now) <= view.Policy.Timings.GraceMs).ToList();
        return new(
            nodes.Count, nodes.Sum(node => (decimal)node.DonatedBytes), SpaceShortfallCalculator.Compute(view, now))
        {
            RequiresApproval = view.Policy.RequiresApproval,
        };
    }

    /// <summary>
    /// Keeps the lower of two needs if the nodes and donations are the same. The need follows the nodes' free space,
    /// which fluctuates, and the lower figure is still a lower bound.
    /// </summary>
    public SiteCapacity KeepLowerNeed(SiteCapacity? shown) =>
        shown is not null && (shown.Nodes, shown.DonatedBytes) == (Nodes, DonatedBytes)
            ? this with { NeededBytes = Math.Min(NeededBytes, shown.NeededBytes) } : this;
}
