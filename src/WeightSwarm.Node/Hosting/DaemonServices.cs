using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard;
using WeightSwarm.Node.Api.Dashboard.Adding;
using WeightSwarm.Node.Api.Dashboard.Donating;
using WeightSwarm.Node.Api.Dashboard.Limits;
using WeightSwarm.Node.Api.Dashboard.Listing;
using WeightSwarm.Node.Api.Dashboard.Models;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Export.Endpoint;
using WeightSwarm.Node.Export.Restore;
using WeightSwarm.Node.Hosting.Driver;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Import.Adopt;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Lifecycle.Upgrades;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.Monitoring.OriginChecks;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Donated;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Moves;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Hosting;

/// <summary>Registers the daemon's services, except the background ones in <see cref="StartupOrder"/>.</summary>
internal static class DaemonServices
{
    public static IServiceCollection AddPlatform(this IServiceCollection services, DaemonOptions options) => services
        .AddSingleton(options)
        .AddSingleton<TimeProvider, SleepAwareTimeProvider>()
        .AddSingleton<Clock>()
        .AddSingleton<BackgroundFailureHandler>()
        .AddSingleton<StartupProgress>()
        .AddSingleton<HttpServerPorts>();

    public static IServiceCollection AddState(this IServiceCollection services, NodeSettings settings) => services
        .AddSingleton(settings)
        .AddSingleton<LiveSettings>()
        .AddSingleton<SwarmCoreWorkQueue>()
        .AddSingleton(s => StateFolder.Acquire(s.GetRequiredService<DaemonOptions>().StateFolder))
        .AddSingleton(s => NodeKey.LoadOrCreate(s.GetRequiredService<StateFolder>().NodeKeyPath))
        .AddSingleton(s => DeletedRecordRecovery.OpenStore(
            s.GetRequiredService<StateFolder>().FolderPath, s.GetRequiredService<TimeProvider>()))
        .AddSingleton(s => s.GetRequiredService<NodeStore>().TestRestores)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Scrubs)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Content);

    public static IServiceCollection AddStorage(this IServiceCollection services) => services
        .AddSingleton(CreateLedger)
        .AddSingleton(CreateScrubTimings)
        .AddSingleton<Func<IScrubReader>>(() => new UncachedDiskReader())
        .AddSingleton<AuditMessageExchange>()
        .AddSingleton<MerkleLeafChallenger>()
        .AddSingleton<MerkleLeafMapCache>()
        .AddSingleton<IVolumeInspector, LinuxVolumeInspector>()
        .AddSingleton<IStoredModelSource, ScrubberReplicaAdapter>()
        .AddSingleton<ReplicaWorkQueue>()
        .AddSingleton<ReplicaTable>()
        .AddSingleton<ReplicaWarnings>()
        .AddSingleton<StoredSliceTracker>()
        .AddSingleton<V1TorrentSeeder>()
        .AddSingleton<ModelTorrentManager>()
        .AddSingleton<IdenticalFileFinder>()
        .AddSingleton<ExportedFileWriteProtector>()
        .AddSingleton<SharedFileCorruptionHandler>()
        .AddSingleton<SliceFlusher>()
        .AddSingleton<UnrecordedSliceScanner>()
        .AddSingleton<LocalModelSeeder>()
        .AddSingleton<SliceTrashBin>()
        .AddSingleton<LeftoverPieceScanner>()
        .AddSingleton<EmptyReplicaCreator>()
        .AddSingleton<SliceFetcher>()
        .AddSingleton<UnchangedContentDetector>()
        .AddSingleton<UserFileChangeTracker>()
        .AddSingleton<InPlaceModelSeeder>()
        .AddSingleton<DownloadedModelImporter>()
        .AddSingleton<DonatedVolumeMonitor>()
        .AddSingleton<DiskErrorHandler>()
        .AddSingleton<AdjacentSliceVerifier>()
        .AddSingleton<SliceRepair>()
        .AddSingleton<TorrentEngineEventHandler>()
        .AddSingleton<WebSeedFallbackManager>()
        .AddSingleton<SliceMover>()
        .AddSingleton<SliceFolderSelector>()
        .AddSingleton(s => new BackupRollbackDetector(
            s.GetRequiredService<NodeStore>().Donations, s.GetRequiredService<DonationLedger>()))
        .AddSingleton<DonatedReplicaLoader>()
        .AddSingleton<DonatedFolderCleaner>()
        .AddSingleton<LostDiskReporter>()
        .AddSingleton<ChangedFileVerifier>()
        .AddSingleton<ReplicaRescanRunner>()
        .AddSingleton<LocalModelMetadataResolver>()
        .AddSingleton<LocalReplicaLoader>()
        .AddSingleton<ReplicaReconciler>()
        .AddSingleton<DeleteModelOperation>()
        .AddSingleton<UncataloguedModelEvictor>()
        .AddSingleton<StopSharingModelOperation>()
        .AddSingleton<DonatedSpaceReclaimer>()
        .AddSingleton<FileDeduplicator>()
        .AddSingleton<ReplicaStatePoller>()
        .AddSingleton<CorruptPieceQuarantine>()
        .AddSingleton<DiskHealthMonitor>()
        .AddSingleton<ISystemLoadGauge, SystemLoadGauge>()
        .AddSingleton<ScrubProgressTracker>()
        .AddSingleton<DiskReadSpeedTracker>()
        .AddSingleton<OnDemandModelVerifier>();

    public static IServiceCollection AddCatalogue(this IServiceCollection services) => services
        .AddSingleton<SigningKeySelector>()
        .AddSingleton<CatalogueService>()
        .AddSingleton<CuratorPermissionService>()
        .AddSingleton<ModelProposalService>()
        .AddSingleton<ModelDeclineRuleService>()
        .AddSingleton<CommitProofProvider>();

    public static IServiceCollection AddImport(this IServiceCollection services) => services
        .AddSingleton<FilePublishPermissionCheck>()
        .AddSingleton<ModelAdder>()
        .AddSingleton<ModelVisibilityChecker>()
        .AddSingleton<LocalModelCatalogueMatcher>()
        .AddSingleton<LocalSliceSeeder>()
        .AddSingleton<DiscoveredModelSharer>()
        .AddSingleton<GitCommitCatalogueMatcher>()
        .AddSingleton<GitCommitProofBackfiller>()
        .AddSingleton<TorrentDownloader>();

    public static IServiceCollection AddExport(this IServiceCollection services) => services
        .AddSingleton<ServedModelLibrary>()
        .AddSingleton<OnDemandFetcher>()
        .AddSingleton<VerifiedFileStreamer>()
        .AddSingleton<ModelFileRequestHandler>()
        .AddSingleton<InferenceTaskMetadataReader>()
        .AddSingleton<HuggingFaceFallbackProxy>()
        .AddSingleton<OllamaRegistryHandler>()
        .AddSingleton<HuggingFaceApiEndpoint>()
        .AddSingleton<ModelRestorer>();

    public static IServiceCollection AddMonitoring(this IServiceCollection services) => services
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<RecoveryMetadataUpdateLoop>())
        .AddSingleton<IDiagnosticSource, DonatedFolderDiagnostics>()
        .AddSingleton<IDiagnosticSource, ReplicaDiagnostics>()
        .AddSingleton<IDiagnosticSource, StateFolderDiagnostics>()
        .AddSingleton<IDiagnosticSource, ContainerVolumeDiagnostics>()
        .AddSingleton<IDiagnosticSource, DiskSpeedDiagnostics>()
        .AddSingleton<IDiagnosticSource, DownloadDiagnostics>()
        .AddSingleton<IDiagnosticSource, NodeSelfCheckDiagnostics>()
        .AddSingleton<IDiagnosticSource, NetworkDiagnostics>()
        .AddSingleton<IDiagnosticSource, PortDiagnostics>()
        .AddSingleton<IDiagnosticSource, UnreachableHolderDiagnostics>()
        .AddSingleton<IDiagnosticSource, VersionDiagnostics>()
        .AddSingleton<IDiagnosticSource, AuditDiagnostics>()
        .AddSingleton<IDiagnosticSource, ModelDiagnostics>()
        .AddSingleton<IDiagnosticSource, OmittedFileDiagnostics>()
        .AddSingleton<IDiagnosticSource, SettingDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<DonatedFolderConfigApplier>())
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<StartupNetworkJoiner>())
        .AddSingleton<IDiagnosticSource, PauseDiagnostics>()
        .AddSingleton<IDiagnosticSource, ProposedModelDiagnostics>()
        .AddSingleton<IDiagnosticSource, ScrubDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<NotificationFailureTracker>())
        .AddSingleton<DiagnosticCollector>()
        .AddSingleton<PortForwardingAdvice>()
        .AddSingleton<CopyCountAcknowledgement>()
        .AddSingleton<DiagnosticResultCache>()
        .AddSingleton<NotificationFailureTracker>()
        .AddSingleton<NotificationReceivers>()
        .AddSingleton<NotificationSender>()
        .AddSingleton<HuggingFaceUpstreamProbe>()
        .AddSingleton<DownloadUrlChecker>();

    public static IServiceCollection AddLifecycle(this IServiceCollection services) => services
        .AddSingleton<IModelFolderObserver>(s => s.GetRequiredService<RecoveryMetadataUpdateLoop>())
        .AddSingleton<NetworkMembershipManager>()
        .AddSingleton<NetworkRuleEditor>()
        .AddSingleton<RecoveryMetadataWriter>()
        .AddSingleton<RecoveryMetadataImporter>()
        .AddSingleton<OrphanedDonatedFolderImporter>();

    public static IServiceCollection AddApi(this IServiceCollection services) => services
        .AddSingleton<DaemonRuntimeInfo>()
        .AddSingleton<ModelHealthHandler>()
        .AddSingleton<TransferStatusMapper>()
        .AddSingleton<StatusHandler>()
        .AddSingleton<NetworkCommandHandler>()
        .AddSingleton<LeaveNetworkHandler>()
        .AddSingleton<CatalogueSubmissionHandler>()
        .AddSingleton<DonatedSpaceHandler>()
        .AddSingleton<TorrentLinkBuilder>()
        .AddSingleton<ModelCommandHandler>()
        .AddSingleton<ModelFileLookup>()
        .AddSingleton<RestoreHandler>()
        .AddSingleton<VerifyHandler>()
        .AddSingleton<ReplicationPlanHandler>()
        .AddSingleton<CuratorCommandHandler>()
        .AddSingleton<ModelDeclineRuleHandler>()
        .AddSingleton<StopSharingHandler>()
        .AddSingleton<PinHandler>()
        .AddSingleton<BandwidthLimitHandler>()
        .AddSingleton<ConfigCommandHandler>()
        .AddSingleton<PauseHandler>()
        .AddSingleton<NotificationCommandHandler>()
        .AddSingleton<NodeLabelHandler>()
        .AddSingleton<DashboardCommandHandler>()
        .AddSingleton<ModelDownloadHandler>()
        .AddSingleton<AdoptLocalModelsHandler>()
        .AddSingleton<FindModelHandler>()
        .AddSingleton<LocateModelFilesHandler>()
        .AddSingleton<ControlService>()
        .AddSingleton<TestRestoreRunner>()
        .AddSingleton<IHttpRouteProvider, DashboardSignInEndpoint>()
        .AddSingleton<IHttpRouteProvider, DashboardWriteAuthorizer>()
        .AddSingleton<IHttpRouteProvider, DashboardAssets>()
        .AddSingleton<IHttpRouteProvider, OverviewPage>()
        .AddSingleton<IHttpRouteProvider, DashboardActions>()
        .AddSingleton<CommitFileVerificationCache>()
        .AddSingleton<IHttpRouteProvider, ModelPage>()
        .AddSingleton<IHttpRouteProvider, ModelDownloadEndpoint>()
        .AddSingleton<PinAndRemoveActions>()
        .AddSingleton<IHttpRouteProvider, CataloguePage>()
        .AddSingleton<DownloadTimeEstimator>()
        .AddSingleton<AddModelActions>()
        .AddSingleton<AddModelPage>()
        .AddSingleton<IHttpRouteProvider>(s => s.GetRequiredService<AddModelPage>())
        .AddSingleton<DonatableFolderFinder>()
        .AddSingleton<DonationActions>()
        .AddSingleton<DonatePage>()
        .AddSingleton<IHttpRouteProvider>(s => s.GetRequiredService<DonatePage>())
        .AddSingleton<BandwidthLimitActions>()
        .AddSingleton<LimitsPage>()
        .AddSingleton<IHttpRouteProvider>(s => s.GetRequiredService<LimitsPage>())
        .AddSingleton<MetricsCollector>()
        .AddSingleton<ReadinessCheck>()
        .AddSingleton<DashboardRoutes>()
        .AddSingleton<DashboardCredentials>()
        .AddSingleton<DashboardSessions>()
        .AddSingleton<SignInThrottle>()
        .AddSingleton<LanAddressClassifier>()
        .AddSingleton<ExternalUrlFinder>()
        .AddSingleton<IRemoteSignIn, RemoteSignInEndpoint>()
        .AddSingleton<DashboardAuthenticator>();

    public static IServiceCollection AddHosting(this IServiceCollection services) => services
        .AddSingleton(SystemdNotifier.FromEnvironment())
        .AddSingleton<GossipFrameRouter>();

    public static IServiceCollection AddPauseSources(this IServiceCollection services, DaemonOptions options)
    {
        services.AddSingleton<ManualPauseCondition>()
            .AddSingleton<IPauseCondition>(s => s.GetRequiredService<ManualPauseCondition>())
            .AddSingleton<IPauseCondition, MonthlyCapPauseCondition>();
        // A loopback-only daemon is for testing, so it ignores metered links and the battery.
        if (!options.IsLoopbackOnly)
            services.AddSingleton<IMeteredConnectionDetector, NetworkManagerMeteredDetector>()
                .AddSingleton<IPauseCondition, MeteredLinkPauseCondition>()
                .AddSingleton<IPauseCondition>(
                    s => new BatteryPauseCondition(
                        BatteryPauseCondition.SystemFolder, s.GetRequiredService<LiveSettings>()));
        return services;
    }

    private static DonationLedger CreateLedger(IServiceProvider s)
    {
        var store = s.GetRequiredService<NodeStore>();
        var ledger = new DonationLedger(
            store.Donations, s.GetRequiredService<NodeKey>().Id, s.GetRequiredService<StateFolder>().FolderPath,
            s.GetRequiredService<IVolumeInspector>(), s.GetRequiredService<TimeProvider>());
        ledger.FollowStateFolder();
        ModelSymlinkFolders.FollowStateFolder(s.GetRequiredService<StateFolder>(), store.Models);
        if (store.WasRebuilt) ledger.RecoverDefault();
        return ledger;
    }

    // Resolve eagerly: after a failed start, a loop that is still running would find the container disposed.
    private static ScrubTimingsProvider CreateScrubTimings(IServiceProvider services)
    {
        var (inbox, gate) =
            (services.GetRequiredService<SwarmCoreWorkQueue>(), services.GetRequiredService<WorkPauseGate>());
        var table = services.GetRequiredService<ReplicaTable>();
        return cancellation => inbox.QueryAsync(
            core => gate.IsPaused
                ? null : core?.Charter?.Policy.Timings ?? (table.Models.IsEmpty ? null : TimingProfile.Real),
            cancellation);
    }
}
