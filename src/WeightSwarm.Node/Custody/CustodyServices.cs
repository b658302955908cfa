using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Runtime;

namespace WeightSwarm.Node.Custody;

/// <summary>The parts of custody. Each uses only parts that stand above it.</summary>
internal static class CustodyServices
{
    /// <summary>Registers them; hosted services start in this order.</summary>
    public static IServiceCollection AddCustody(this IServiceCollection services) => services
        .AddSingleton<FetchQueue>()
        .AddSingleton<CustodyTable>()
        .AddSingleton<CustodyWarnings>()
        // What is held, and where the bytes are.
        .AddSingleton<HoldingBook>()
        .AddSingleton<TwinTorrents>()
        .AddSingleton<ModelTorrents>()
        .AddSingleton<IdenticalFiles>()
        .AddSingleton<SharedDamage>()
        .AddSingleton<TrashBin>()
        // From "take this slice" to a slice that is on disk for good.
        .AddSingleton<SliceSecurer>()
        .AddSingleton<LeftoverReader>()
        .AddSingleton<ModelOpener>()
        .AddSingleton<SliceFetcher>()
        // What is on this machine already, and what happens to it.
        .AddSingleton<LocalModels>()
        .AddSingleton<FileRecogniser>()
        .AddSingleton<InPlaceFindings>()
        .AddSingleton<FilesInPlace>()
        .AddSingleton<ModelArrivals>()
        .AddSingleton<StrayReader>()
        .AddSingleton<DonationVolumes>()
        .AddSingleton<DiskRefusals>()
        .AddSingleton<SliceRepair>()
        .AddSingleton<EngineEvents>()
        // What is looked at every second.
        .AddSingleton<OriginFeeds>()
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
