using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Export.Endpoint;
using WeightSwarm.Node.Export.Restore;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Import.Follow;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Storage.Replicas.Holdings;

namespace WeightSwarm.Node.Hosting;

/// <summary>Registers the services that catalogue, import, export and recover models.</summary>
internal static class ModelServices
{
    public static IServiceCollection AddCatalogue(this IServiceCollection services) => services
        .AddSingleton<SigningKeySelector>()
        .AddSingleton<CatalogueService>()
        .AddSingleton<ModelAliasRecorder>()
        .AddSingleton<GitCommitProofBuilder>()
        .AddSingleton<CuratorPermissionService>()
        .AddSingleton<ProposalReviews>()
        .AddSingleton<ModelProposalService>()
        .AddSingleton<CommitProofProvider>();

    public static IServiceCollection AddImport(this IServiceCollection services) => services
        .AddSingleton<FilePublishPermissionCheck>()
        .AddSingleton<CatalogueMatcher>()
        .AddSingleton<AddModelPlanner>()
        .AddSingleton<ModelSeeder>()
        .AddSingleton<ModelAdder>()
        .AddSingleton<LinkFolderSharer>()
        .AddSingleton<ModelVisibilityChecker>()
        .AddSingleton<LocalModelCatalogueMatcher>()
        .AddSingleton<LocalSliceSeeder>()
        .AddSingleton<DiscoveredModelSharer>()
        .AddSingleton<GitCommitCatalogueMatcher>()
        .AddSingleton<CommitFetcher>()
        .AddSingleton<HuggingFaceClientFactory>()
        .AddSingleton<HuggingFaceAddPlanner>()
        .AddSingleton<HuggingFaceAdder>()
        .AddSingleton<TorrentAddPlanner>()
        .AddSingleton<FollowStore>()
        .AddSingleton<FollowPlanner>()
        .AddSingleton<CommitInspector>()
        .AddSingleton<FollowHubReader>()
        .AddSingleton<FollowSiteReader>()
        .AddSingleton<FollowReader>()
        .AddSingleton<LostModelTracker>()
        .AddSingleton<FollowDownloads>()
        .AddSingleton<FollowService>()
        .AddSingleton<IDownloadSource, HuggingFaceDownloader>()
        .AddSingleton<IDownloadSource, TorrentDownloader>()
        .AddSingleton<IDownloadSource, CataloguedModelDownloader>()
        .AddSingleton<TorrentDownloader>()
        .AddSingleton<CataloguedModelAdder>()
        .AddSingleton<DownloadSpace>()
        .AddSingleton<DownloadScheduler>()
        .AddSingleton<DownloadJobStore>()
        .AddSingleton<DownloadJobRunner>();

    public static IServiceCollection AddExport(this IServiceCollection services) => services
        .AddSingleton<ServedModelLibrary>()
        .AddSingleton<OnDemandFetcher>()
        .AddSingleton<VerifiedFileStreamer>()
        .AddSingleton<ModelFileRequestHandler>()
        .AddSingleton<InferenceTaskMetadataReader>()
        .AddSingleton<HuggingFaceFallbackProxy>()
        .AddSingleton<OllamaRegistryHandler>()
        .AddSingleton<HuggingFaceApiEndpoint>()
        .AddSingleton<RestoreMetadataSource>()
        .AddSingleton<LocalRestoreSource>()
        .AddSingleton<RestorePieceFetcher>()
        .AddSingleton<ModelRestorer>();

    public static IServiceCollection AddLifecycle(this IServiceCollection services) => services
        .AddSingleton<IModelFolderObserver>(s => s.GetRequiredService<RecoveryMetadataUpdateLoop>())
        .AddSingleton<NetworkMembershipManager>()
        .AddSingleton<NetworkRuleEditor>()
        .AddSingleton<RecoveryMetadataWriter>()
        .AddSingleton<RecoveryMetadataImporter>()
        .AddSingleton<OrphanedDonationImporter>();
}
