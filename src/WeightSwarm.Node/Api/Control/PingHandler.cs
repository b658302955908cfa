using WeightSwarm.Node.State.Swarm;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>Handles <c>ping</c>. It reads no disk, so that frequent health checks let disks sleep.</summary>
internal sealed class PingHandler(SwarmCoreWorkQueue inbox)
{
    public Task<PingReply> PingAsync(CancellationToken cancellation) =>
        inbox.QueryAsync(_ => new PingReply(), cancellation);
}
