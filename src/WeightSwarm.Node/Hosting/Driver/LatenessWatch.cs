using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// Notices that this machine is behind: a timer that rings late, or a queue that is worked off late. The core must
/// know, so that it does not blame others for answers that it reads late itself.
/// </summary>
internal sealed class LatenessWatch(Clock clock, SwarmInbox inbox)
{
    private static readonly TimeSpan Every = TimeSpan.FromSeconds(1);

    /// <summary>Looks every second until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var timer = new PeriodicTimer(Every, clock.Time);
        var beforeMs = clock.Now.MonotonicMs;
        while (await timer.WaitForNextTickAsync(stopping))
        {
            var atMs = clock.Now.MonotonicMs;
            Tell(atMs - beforeMs - (long)Every.TotalMilliseconds);
            beforeMs = atMs;
            inbox.Mark(() => Tell(clock.Now.MonotonicMs - atMs));
        }
    }

    private void Tell(long lateMs)
    {
        if (lateMs >= Pace.Real.LagMs) inbox.Post(new CoreInput.Lagged(lateMs));
    }
}
