using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Node.Networking.Manifests;

/// <summary>
/// Counts this node's subscriptions to each model. In a very large network, a node learns who stores a model only while
/// it is subscribed to it.
/// </summary>
public sealed class ModelSubscriptionTracker(SwarmHandle swarm)
{
    private readonly Lock _lock = new();
    private ImmutableSortedDictionary<Hash256, int> _wanted = ImmutableSortedDictionary<Hash256, int>.Empty;

    /// <summary>Makes this node track who stores a model, until the result is disposed of.</summary>
    public IDisposable Subscribe(Hash256 model)
    {
        AdjustCount(model, 1);
        return new DisposeAction(() => AdjustCount(model, -1));
    }

    private void AdjustCount(Hash256 model, int delta)
    {
        lock (_lock)
        {
            var count = _wanted.GetValueOrDefault(model) + delta;
            _wanted = count > 0 ? _wanted.SetItem(model, count) : _wanted.Remove(model);
            swarm.Post(new CoreInput.WantedModelsChanged([.. _wanted.Keys]));
        }
    }
}
