using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Networking.Pausing;

/// <summary>Pauses work while the interface that the daemon is bound to is missing or down.</summary>
internal sealed class InterfaceDownPauseCondition(DaemonOptions options) : IPauseCondition
{
    public PauseReason? Check() => !options.IsBound || BoundInterfaceFinder.Find(options) is not null ? null
        : new PauseReason(
            "interface-down",
            options.ListenInterface.Length > 0
                ? $"while the interface {options.ListenInterface}, which all traffic must use, is missing or down"
                : $"while no active interface has the listen address {options.Listen}, which all traffic must use",
            "connect the VPN or network, or change --listen (network.listen) to an interface that " +
            "`ip -brief address` lists");
}
