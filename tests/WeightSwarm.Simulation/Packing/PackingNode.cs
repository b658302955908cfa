using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Core.Swarm;
using WeightSwarm.Simulation.Fuzz;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Packing;

/// <summary>A machine of a <see cref="PackingWorld"/>, with the daemon's own planner and release rule.</summary>
internal sealed class PackingNode
{
    private readonly SwarmComponents _parts;

    public PackingNode(ulong seed, int number, PackingMachine machine, Instant now)
    {
        var key = new SimKey(seed, number);
        var dependencies = new SwarmCoreDependencies(
            FuzzRecords.Network, key, key, new SimDisk(0), seed + (ulong)number, new byte[32]);
        _parts = new SwarmComponents(dependencies, now);
        (Machine, FreeBytes) = (machine, machine.DonatedBytes);
    }

    public NodeId Id => _parts.Self;
    public PackingMachine Machine { get; }
    public ReplicationState Replication => _parts.Replication;
    public ReleaseManager Releases => _parts.Releases;

    public bool IsOn { get; set; }

    /// <summary>The donation's free space, less the running fetches.</summary>
    public long FreeBytes { get; set; }

    /// <summary>When the transfers that are queued on its uplink end.</summary>
    public long UplinkBusyUntilMs { get; set; }

    public long NextPassMs { get; set; } = long.MaxValue;

    /// <summary>How many passes since the world's last step have changed nothing.</summary>
    public int IdlePasses { get; set; }

    public void SetClock(Instant now) => _parts.Time.Now = now;

    public List<CoreOutput> DrainOutputs() => [.. _parts.Outbox.Drain()];
}
