using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Tells the network that this node is shutting down, and retracts that when it runs again. The notice is the node's
/// observation of itself, because a few restarts would exhaust the rate limit for node records.
/// </summary>
internal sealed class StopNoticePublisher(SwarmComponents parts)
{
    private bool _isStopping;

    public void Announce()
    {
        _isStopping = true;
        // Another node with this key keeps running.
        if (!parts.Clones.IsCloned(parts.Time.Now)) Publish(hasStopped: true);
    }

    /// <summary>Retracts the notice of an earlier run, whether it came from the database or from a peer.</summary>
    public void Update()
    {
        if (!_isStopping && parts.Liveness.Stopped.ContainsKey(parts.Self)) Publish(hasStopped: false);
    }

    private void Publish(bool hasStopped) => parts.Publisher.Publish(
        RecordKind.Observation, parts.Self.Hash.ToArray(), new V1.Observation { Stopped = hasStopped },
        parts.Records.Timings.StopNoticeMs);
}
