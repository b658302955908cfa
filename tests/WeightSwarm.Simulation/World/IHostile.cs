using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.V1;

namespace WeightSwarm.Simulation.World;

/// <summary>Attacker logic that replaces a node's core and exchanges frames on the same network.</summary>
internal interface IHostile
{
    /// <summary>Called when a stream opens or closes, or a dial fails.</summary>
    void OnConnectionEvent(CoreInput input);

    void OnFrame(SessionId session, Frame frame);
}
