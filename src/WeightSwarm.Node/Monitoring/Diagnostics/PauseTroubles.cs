using WeightSwarm.Node.Networking.Pausing;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports why the node is paused.</summary>
internal sealed class PauseTroubles(WorkGate gate) : ITroubleSource
{
    /// <inheritdoc/>
    public Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation) =>
        Task.FromResult<IEnumerable<Trouble>>([.. gate.Reasons.Select(reason => new Trouble(
            TroubleKinds.Paused, reason.Name, $"Paused {reason.What}", reason.Remedy))]);
}
