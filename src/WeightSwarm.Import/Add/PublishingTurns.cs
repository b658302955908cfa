using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Add;

/// <summary>
/// Keeps curators who follow the same source from signing a model at the same moment. Time is divided among them by the
/// clock, and each turn ends with a pause in which an entry reaches the others. No message is needed.
/// </summary>
public sealed class PublishingTurns(SwarmHandle swarm, Clock clock)
{
    /// <summary>Waits for this node's turn to publish a model unattended. A lone curator does not wait.</summary>
    internal async Task WaitAsync(string model, CancellationToken cancellation)
    {
        if (await swarm.GetSnapshotAsync(cancellation) is not { View: { } view, Charter: { } charter } snapshot) return;
        var nowMs = clock.Now.UnixMs;
        // Every curator must count the same nodes, so it does not matter which of them are online.
        var curators = view.Nodes.Keys
            .Where(node => node == charter.FounderNode || charter.IsCurator(node, model, nowMs))
            .Union([snapshot.Self]).Order().ToList();
        var waitMs = GetWaitMs(curators.IndexOf(snapshot.Self), curators.Count, swarm.Timings.PublishingTurnMs, nowMs);
        await Task.Delay(TimeSpan.FromMilliseconds(waitMs), clock.Time, cancellation);
    }

    /// <summary>Returns the milliseconds until the first quarter of a curator's turn; 0 within it.</summary>
    internal static long GetWaitMs(int position, int curators, long turnMs, long nowMs)
    {
        var roundMs = curators * turnMs;
        var sinceStartMs = (nowMs - position * turnMs) % roundMs;
        return curators == 1 || sinceStartMs < turnMs / 4 ? 0 : roundMs - sinceStartMs;
    }
}
