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
internal static class CustodyServices
{
    /// <summary>Registers the services. Hosted services start in this order.</summary>
    public static IServiceCollection AddCustody(this IServiceCollection services) => services
        .AddSingleton<FetchQueue>()
        .AddSingleton<CustodyTable>()
        .AddSingleton<CustodyWarnings>()
        .AddSingleton(provider => new Listings(provider.GetRequiredService<SwarmInbox>(), Listing.Find))
        // Holdings and their files.
        .AddSingleton<HoldingBook>()
        .AddSingleton<TwinTorrents>()
        .AddSingleton<ModelTorrents>()
        .AddSingleton<IdenticalFiles>()
        .AddSingleton<ExportedFiles>()
        .AddSingleton<SharedDamage>()
        .AddSingleton<SliceSecurer>()
        .AddSingleton<StrayReader>()
        .AddSingleton<LocalModels>()
        .AddSingleton<TrashBin>()
        // Fetching, from the planner's request to a durable slice.
        .AddSingleton<LeftoverReader>()
        .AddSingleton<ModelOpener>()
        .AddSingleton<SliceFetcher>()
        // Data already on this machine, and changes to it.
        .AddSingleton<FileRecogniser>()
        .AddSingleton<InPlaceFindings>()
        .AddSingleton<FilesInPlace>()
        .AddSingleton<ModelArrivals>()
        .AddSingleton<DonationVolumes>()
        .AddSingleton<DiskRefusals>()
        .AddSingleton<SliceRepair>()
        .AddSingleton<EngineEvents>()
        // Periodic checks, run every second.
        .AddSingleton<OriginFeeds>()
        .AddSingleton<SliceImporter>()
        .AddSingleton<EntryResolver>()
        .AddSingleton<ModelLoader>()
        .AddSingleton<CustodyReconciler>()
        .AddSingleton<ModelDeletion>()
        .AddSingleton<UnlistedReleases>()
        .AddSingleton<ModelUnsharing>()
        .AddSingleton<DonationReturns>()
        .AddSingleton<FileMerger>()
        .AddSingleton<CustodyUpdate>()
        .AddHosted<CustodyLoop>()
        .AddHosted<CustodyResumer>()
        .AddHosted<AnnounceLoop>()
        .AddHosted<InPlaceWatch>()
        .AddHosted<CustodyRebuilder>();
}
