using System.Net;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Simulation.World;

namespace WeightSwarm.Simulation.Scenarios;

/// <summary>
/// Base for scenarios on an open network with many hostile nodes per honest node. Each honest node is in its own wide
/// subnet.
/// </summary>
internal abstract class AttackScenario(int perHonest) : RealScenario
{
    protected override ReplicationPolicy Policy => base.Policy with { Domains = FailureDomainRule.Subnet };

    public override SimWorld Build(ulong seed, int nodes, TextWriter? trace)
    {
        var world = base.Build(seed, nodes * (perHonest + 1), trace);
        for (var node = 0; node < nodes; node++)
            world.Net.SetAddress(node, new IPAddress([(byte)(20 + node / 200), (byte)(node % 200), 7, 1]));
        return world;
    }

    /// <summary>Returns the number of honest nodes. They come first in the node list.</summary>
    protected int CountHonest(SimWorld world) => world.Nodes.Length / (perHonest + 1);
}
