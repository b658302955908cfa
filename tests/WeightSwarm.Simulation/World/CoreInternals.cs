using System.Runtime.CompilerServices;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Gossip;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Simulation.World;

/// <summary>Reaches into a core. The daemon has no use for these seams, so the core does not offer them.</summary>
internal static class CoreInternals
{
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_parts")]
    public static extern ref SwarmComponents GetParts(SwarmCore core);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_plan")]
    public static extern ref PlanningScheduler GetPlan(SwarmCore core);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_audits")]
    public static extern ref AuditCoordinator GetAudits(SwarmCore core);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern void Dispatch(SwarmCore core, CoreInput input, Instant now);

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern void OnNewRecord(SwarmCore core, NewlyAcceptedRecord received, Instant now);
}
