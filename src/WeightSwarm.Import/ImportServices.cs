using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Adopt;
using WeightSwarm.Import.Anywhere.Jobs;
using WeightSwarm.Import.Diagnostics;
using WeightSwarm.Import.Downloads;
using WeightSwarm.Import.Downloads.Hub;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Downloads.Torrent;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.History;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Import.OriginChecks;
using WeightSwarm.Import.Sites;
using WeightSwarm.Import.Upgrades;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import;

/// <summary>The one place that registers the services of this project.</summary>
public static class ImportServices
{
    /// <summary>Registers <c>add</c>, <c>adopt</c>, <c>follow</c>, their downloads and the origin checks.</summary>
    public static IServiceCollection AddImport(this IServiceCollection services, DaemonOptions options)
    {
        // A loopback-only daemon contacts no server on its own, unless the owner has enabled local origins.
        if (!options.IsLoopbackOnly || options.LocalOrigins) services.AddHosted<OriginMonitor>(StartupOrder.Upkeep);
        return services
            .AddSingleton<FilePublishPermissionCheck>()
            .AddSingleton<CatalogueMatcher>()
            .AddSingleton<LicenceInheritance>()
            .AddSingleton<StoredCommitReader>()
            .AddSingleton<CommitDependencyReader>()
            .AddSingleton<WeightBranchFinder>()
            .AddSingleton<AddModelPlanner>()
            .AddSingleton<ModelSeeder>()
            .AddSingleton<PublishingTurns>()
            .AddSingleton<KnownProofFinder>()
            .AddSingleton<ModelCopyAdder>()
            .AddSingleton<NewModelPublisher>()
            .AddSingleton<ModelAdder>()
            .AddSingleton<LinkFolderSharer>()
            .AddSingleton<ModelVisibilityChecker>()
            .AddSingleton<IPublicModelGuard>(provider => provider.GetRequiredService<ModelVisibilityChecker>())
            .AddSingleton<PublicModelLookup>()
            .AddSingleton<LocalModelCatalogueMatcher>()
            .AddSingleton<LocalSliceSeeder>()
            .AddSingleton<SmallFileFetcher>()
            .AddSingleton<DiscoveredModelSharer>()
            .AddSingleton<GitCommitCatalogueMatcher>()
            .AddSingleton<CommitFetcher>()
            .AddSingleton<MissingProofFetcher>()
            .AddSingleton<ProofHubSelector>()
            .AddSingleton<PublicCommitRecorder>()
            .AddSingleton<PublicOriginAdder>()
            .AddSingleton<CommitAttacher>()
            .AddSingleton<FolderCommitAttacher>()
            .AddSingleton<HubCommitAttacher>()
            .AddSingleton<HistoryRequests>()
            .AddSingleton<HistoryAudit>()
            .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<HistoryAudit>())
            .AddSingleton<HistoryAttacher>()
            .AddSingleton<HistoryWalker>()
            .AddSingleton<ChosenHubs>()
            .AddSingleton<MirroredCommits>()
            .AddSingleton<HubClientFactory>()
            .AddSingleton<LocalHubFiles>()
            .AddSingleton<HubAddPlanner>()
            .AddSingleton<HubAdder>()
            .AddSingleton<TorrentAddPlanner>()
            .AddSingleton<FollowStore>()
            .AddSingleton<FollowPlanner>()
            .AddSingleton<FollowHubReader>()
            .AddSingleton<FollowSiteReader>()
            .AddSingleton<IFollowedWebSeeds>(provider => provider.GetRequiredService<FollowSiteReader>())
            .AddSingleton<FollowReader>()
            .AddSingleton<LostModelTracker>()
            .AddSingleton<FollowDownloads>()
            .AddSingleton<FollowService>()
            .AddSingleton<IDownloader, HubDownloader>()
            .AddSingleton<IDownloader, TorrentDownloader>()
            .AddSingleton<IDownloader, CataloguedModelDownloader>()
            .AddSingleton<IDownloader, FoundCommitDownloader>()
            .AddSingleton<AnywhereAdder>()
            .AddSingleton<CommitSearches>()
            .AddSingleton<PreservedCommits>()
            .AddSingleton<TorrentDownloader>()
            .AddSingleton<CataloguedModelAdder>()
            .AddSingleton<DownloadSpace>()
            .AddSingleton<DownloadScheduler>()
            .AddSingleton<NetworkRoom>()
            .AddSingleton<DownloadJobFinder>()
            .AddSingleton<DownloadTakeover>()
            .AddSingleton<DownloadJobStore>()
            .AddSingleton<DownloadJobRunner>()
            .AddSingleton<INetworkChangeListener>(s => s.GetRequiredService<DownloadJobManager>())
            .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<DownloadJobManager>())
            .AddSingleton<IDiagnosticSource, FollowDiagnostics>()
            .AddSingleton<IDiagnosticSource, MissingDependencyDiagnostics>()
            .AddSingleton<SiteInviteReader>()
            .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<ConfiguredLinkLoop>())
            .AddSingleton<OriginProbe>()
            .AddSingleton<OriginSuspects>()
            .AddSingleton<HubOriginProbe>()
            .AddSingleton<DownloadUrlChecker>()
            .AddHosted<CatalogueEntryRebuilder>(StartupOrder.Replicas)
            .AddHosted<DownloadCleaner>(StartupOrder.Jobs)
            .AddHosted<DownloadJobManager>(StartupOrder.Jobs)
            .AddHosted<ConfiguredLinkLoop>(StartupOrder.Commands)
            .AddHosted<HistoryLoop>(StartupOrder.Commands)
            .AddHosted<ProofRetryLoop>(StartupOrder.Commands)
            .AddHosted<KnownProofLoop>(StartupOrder.Commands)
            .AddHosted<FollowLoop>(StartupOrder.Commands);
    }
}
