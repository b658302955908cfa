using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Dependency registration for replica management. Each service depends only on those listed above it.
/// </summary>
internal static class ReplicaServices
{
    /// <summary>Registers the services. Hosted services start in this order.</summary>
    public static IServiceCollection AddReplica(this IServiceCollection services) => services
        .AddSingleton<FetchQueue>()
        .AddSingleton<ReplicaTable>()
        .AddSingleton<ReplicaWarnings>()
        .AddSingleton(provider => new Listings(provider.GetRequiredService<SwarmInbox>(), Listing.Find))
        // Holdings and their files.
        .AddSingleton<HoldingTracker>()
        .AddSingleton<V1Torrents>()
        .AddSingleton<ModelTorrents>()
        .AddSingleton<IdenticalFiles>()
        .AddSingleton<ExportedFiles>()
        .AddSingleton<SharedDamage>()
        .AddSingleton<SliceFlusher>()
        .AddSingleton<StraySliceScanner>()
        .AddSingleton<LocalModels>()
        .AddSingleton<TrashBin>()
        // Fetching, from the planner's request to a durable slice.
        .AddSingleton<LeftoverScanner>()
        .AddSingleton<ModelOpener>()
        .AddSingleton<SliceFetcher>()
        // Data already on this machine, and changes to it.
        .AddSingleton<FileRecogniser>()
        .AddSingleton<InPlaceFindings>()
        .AddSingleton<FilesInPlace>()
        .AddSingleton<ModelIngester>()
        .AddSingleton<DonationVolumeMonitor>()
        .AddSingleton<DiskErrorHandler>()
        .AddSingleton<SliceRepair>()
        .AddSingleton<EngineEventHandler>()
        // Periodic checks, run every second.
        .AddSingleton<OriginFeeds>()
        .AddSingleton<SliceImporter>()
        .AddSingleton<EntryResolver>()
        .AddSingleton<ModelLoader>()
        .AddSingleton<ReplicaReconciler>()
        .AddSingleton<ModelDeletion>()
        .AddSingleton<UnlistedReleases>()
        .AddSingleton<ModelUnsharing>()
        .AddSingleton<DonationReturns>()
        .AddSingleton<FileDeduplicator>()
        .AddSingleton<ReplicaUpdate>()
        .AddHosted<ReplicaLoop>()
        .AddHosted<ReplicaResumer>()
        .AddHosted<AnnounceLoop>()
        .AddHosted<InPlaceMonitor>()
        .AddHosted<ReplicaRebuilder>();
}
