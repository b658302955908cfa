using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;

namespace WeightSwarm.Node.Hosting.Driver;

/// <summary>
/// Detects when this node's timers or input queue run late, and tells its state machine, so that peers are not
/// penalised for responses that this node was slow to read.
/// </summary>
internal sealed class EventLoopLagMonitor(Clock clock, SwarmHandle swarm)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(1);

    public async Task RunAsync(CancellationToken stopping)
    {
        var beforeMs = clock.Now.MonotonicMs;
        while (true)
        {
            await clock.WaitForPollAsync(_interval, stopping);
            var atMs = clock.Now.MonotonicMs;
            ReportLag(atMs - beforeMs - (long)_interval.TotalMilliseconds);
            beforeMs = atMs;
            swarm.PostMarker(() => ReportLag(clock.Now.MonotonicMs - atMs));
        }
    }

    private void ReportLag(long lateMs)
    {
        if (lateMs >= TimingProfile.Real.LagMs) swarm.Post(new CoreInput.EventLoopLagged(lateMs));
    }
}
