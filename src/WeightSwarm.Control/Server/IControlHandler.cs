using WeightSwarm.V1;

namespace WeightSwarm.Control.Server;

/// <summary>Implements some RPCs of the control API. Register it in <c>ControlServices</c>.</summary>
public interface IControlHandler
{
    /// <summary>The RPCs that this handler implements.</summary>
    IEnumerable<Rpc> Rpcs { get; }
}

/// <summary>
/// Binds the RPC with this name in control.proto to a method. <see cref="ControlService"/> lists the accepted
/// signatures. A method takes the call's context only if it must know which user is calling.
/// </summary>
public sealed record Rpc(string Name, Delegate Method);

/// <summary>Fills in its own fields of the <c>status</c> reply.</summary>
public interface IStatusSource
{
    /// <summary>Adds to a reply that the sources registered earlier have already filled in.</summary>
    Task AddStatusAsync(StatusReply reply, CancellationToken cancellation);
}
