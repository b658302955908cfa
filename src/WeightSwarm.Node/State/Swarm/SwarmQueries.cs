using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Swarm;

namespace WeightSwarm.Node.State.Swarm;

/// <summary>Common queries of <see cref="SwarmCore"/>. The results are immutable, so any thread may use them.</summary>
internal static class SwarmQueries
{
    extension(SwarmCoreWorkQueue queue)
    {
        /// <summary>Returns a snapshot of the node's replication state; null while it has no network.</summary>
        public Task<SwarmSnapshot?> GetSnapshotAsync(CancellationToken cancellation) =>
            queue.QueryAsync(core => core?.Snapshot, cancellation);

        /// <summary>Returns the network's nodes and models; null until the network rules have arrived.</summary>
        public Task<SwarmView?> GetViewAsync(CancellationToken cancellation) =>
            queue.QueryAsync(core => core?.View, cancellation);

        public Task<NetworkId?> GetNetworkAsync(CancellationToken cancellation) =>
            queue.QueryAsync(core => core?.Network, cancellation);

        public Task<Charter?> GetCharterAsync(CancellationToken cancellation) =>
            queue.QueryAsync(core => core?.Charter, cancellation);

        /// <summary>Returns the network's timeouts and intervals; the defaults until its rules have arrived.</summary>
        public Task<TimingProfile> GetTimingsAsync(CancellationToken cancellation) =>
            queue.QueryAsync(core => core?.Charter?.Policy.Timings ?? TimingProfile.Real, cancellation);

        /// <summary>Whether the network's torrents are private; true until the network rules have arrived.</summary>
        public Task<bool> IsPrivateAsync(CancellationToken cancellation) =>
            queue.QueryAsync(core => core?.Charter?.Policy.IsPrivate ?? true, cancellation);

        public Task<bool> IsMemberAsync(NodeId node, CancellationToken cancellation) =>
            queue.QueryAsync(core => core?.Nodes.ContainsKey(node) == true, cancellation);
    }
}
