using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Simulation.World;

/// <summary>Drives a whole core, as the daemon does.</summary>
internal class CoreDriver(SwarmCore core)
{
    public SwarmCore Core => core;

    /// <inheritdoc cref="SwarmCore.NextWakeMs"/>
    public virtual long NextWakeMs => core.NextWakeMs;

    /// <inheritdoc cref="SwarmCore.IsDue"/>
    public virtual bool IsDue(Instant now) => core.IsDue(now);

    /// <inheritdoc cref="SwarmCore.Handle"/>
    public virtual IReadOnlyList<CoreOutput> Handle(CoreInput input, Instant now) => core.Handle(input, now);
}
