using Microsoft.Extensions.Hosting;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Storage.Replicas.Repair;

/// <summary>Delays the daemon's start until the local models are loaded.</summary>
internal sealed partial class StartupReplicaLoader(
    NodeStore store, SwarmHandle swarm, ReplicaWorkQueue queue, ILogger<StartupReplicaLoader> log)
    : IHostedService
{
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        swarm.Post(new CoreInput.Tick());
        if (store.SuspectSliceCount > 0) LogReverifying(store.SuspectSliceCount);
        await queue.ReconcileAsync().WaitAsync(cancellationToken);
        swarm.Post(new CoreInput.StartupLoadCompleted());
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    [LoggerMessage(2032, LogLevel.Warning,
        "The system was not shut down cleanly; re-verifying {Slices} slices that may not have reached the disk")]
    private partial void LogReverifying(int slices);
}
