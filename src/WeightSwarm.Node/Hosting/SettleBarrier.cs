using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Lets a test wait until everything that has happened to this node has had all of its local effects. It does not wait
/// for peers, origins or timers, so it hides no fault in them.
/// </summary>
public sealed class SettleBarrier(
    SwarmHandle swarm, ReplicaWorkQueue replicas, IReadOnlyList<PeriodicLoop> loops, Clock clock)
{
    // A slower loop is left to its timer, because users would notice that delay.
    private const long MaxLoopIntervalMs = 2_000;
    private static readonly TimeSpan _retryDelay = TimeSpan.FromMilliseconds(10);

    /// <summary>Creates a barrier for the loops that need no peer, each after those whose results it uses.</summary>
    internal static SettleBarrier Create(IServiceProvider services) => new(
        services.GetRequiredService<SwarmHandle>(), services.GetRequiredService<ReplicaWorkQueue>(),
        [
            services.GetRequiredService<MemberAddressLoop>(),
            services.GetRequiredService<PendingRuleLoop>(),
            services.GetRequiredService<OfferQueue>(),
            services.GetRequiredService<CommitRecordLoop>(),
            services.GetRequiredService<RecoveryMetadataUpdateLoop>(),
            services.GetRequiredService<DiskCatalogueLoop>(),
            services.GetRequiredService<RecentModelsLoop>(),
            services.GetRequiredService<CommitReporter>(),
            services.GetRequiredService<DiagnosticMonitor>(),
        ],
        services.GetRequiredService<Clock>());

    /// <summary>
    /// Completes once each loop has run, and neither the core nor the replica loop has work left. A disk that hangs
    /// delays it.
    /// </summary>
    public async Task WaitAsync(CancellationToken cancellation)
    {
        await DrainQueuesAsync(cancellation);
        replicas.Post(new ReplicaWorkQueue.PollReplicasRequest());
        await DrainQueuesAsync(cancellation);
        foreach (var loop in loops) await loop.RunEarlyAsync(MaxLoopIntervalMs).WaitAsync(cancellation);
        await DrainQueuesAsync(cancellation);
    }

    /// <summary>The two queues feed each other, so both are flushed until that has queued nothing new.</summary>
    private async Task DrainQueuesAsync(CancellationToken cancellation)
    {
        while (true)
        {
            var posted = replicas.Posted;
            await replicas.InvokeAsync(_ => Task.FromResult(true)).WaitAsync(cancellation);
            await swarm.FlushAsync(cancellation);
            if (!replicas.HasLocalJobs && replicas.Posted == posted) return;
            await Task.Delay(_retryDelay, clock.Time, cancellation);
        }
    }
}
