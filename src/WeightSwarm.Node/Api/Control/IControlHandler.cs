using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Implements some RPCs of the control API. Register it in <c>ApiServices</c>.</summary>
internal interface IControlHandler
{
    IEnumerable<Rpc> Rpcs { get; }
}

/// <summary>
/// Binds the RPC with this name in control.proto to a method. <see cref="ControlService"/> lists the accepted
/// signatures. A method takes the call's context only if it must know which user is calling.
/// </summary>
internal sealed record Rpc(string Name, Delegate Method);

/// <summary>Fills in its own fields of the <c>status</c> reply.</summary>
internal interface IStatusSource
{
    Task AddStatusAsync(StatusReply reply, CancellationToken cancellation);
}
