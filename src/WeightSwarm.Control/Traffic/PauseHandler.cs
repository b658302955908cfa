using WeightSwarm.Control.Server;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Traffic;

/// <summary>Handles <c>pause</c> and <c>resume</c>.</summary>
public sealed class PauseHandler(
    ManualPauseCondition manual, WorkPauseGate gate, PauseConditionMonitor monitor, SwarmHandle swarm, Clock clock)
    : IControlHandler, IStatusSource
{
    private const ulong MaxSeconds = 366 * 86_400;

    /// <inheritdoc/>
    public IEnumerable<Rpc> Rpcs => [new("Pause", PauseAsync), new("Resume", ResumeAsync)];

    /// <summary>Pauses the node until it is resumed, or for at most 366 days.</summary>
    public Task<PauseReply> PauseAsync(PauseRequest request, CancellationToken cancellation)
    {
        if (request.Seconds > MaxSeconds)
            throw new CommandException(
                ErrorCode.BadDuration,
                "a timed pause can last at most 366 days; without a duration it lasts until `weightswarm resume`");
        long? until = request.Seconds == 0 ? null : clock.Now.UnixMs + (long)request.Seconds * 1000;
        return SetAsync(new NodePauseRequest(until), cancellation);
    }

    /// <summary>Ends a manual pause. Other reasons for pausing still apply.</summary>
    public Task<PauseReply> ResumeAsync(CancellationToken cancellation) => SetAsync(null, cancellation);

    /// <inheritdoc/>
    public Task AddStatusAsync(StatusReply reply, CancellationToken cancellation)
    {
        reply.Paused.AddRange(ListReasons());
        return Task.CompletedTask;
    }

    /// <summary>Lists the reasons why the node is paused; empty if it is not.</summary>
    private IEnumerable<PauseReasonInfo> ListReasons() => gate.Reasons.Select(reason => new PauseReasonInfo
    {
        Name = reason.Name,
        Text = reason.Description,
        Remedy = reason.Remedy,
        UntilMs = (ulong)(reason.UntilMs ?? 0),
    });

    private async Task<PauseReply> SetAsync(NodePauseRequest? pause, CancellationToken cancellation)
    {
        manual.Set(pause);
        await monitor.ApplyAsync(cancellation);
        var reply = new PauseReply { Reasons = { ListReasons() } };
        if (gate.IsPaused && await swarm.GetSnapshotAsync(cancellation) is { View: { } view } snapshot)
            reply.ModelsOnlyHere = (uint)view.CountLastOnlineCopies(snapshot.Held);
        return reply;
    }
}
