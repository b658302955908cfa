using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Hosting;
using WeightSwarm.Node.Hosting.Driver;
using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Lifecycle.Upgrades;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.History;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.Networking.Dht;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.Reading;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Inventory;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node;

/// <summary>The one place that registers the services of this project.</summary>
public static class NodeServices
{
    /// <summary>Registers everything that keeps copies alive. It needs only the platform's services.</summary>
    public static IServiceCollection AddNode(
        this IServiceCollection services, DaemonOptions options, NodeSettings settings) => services
        .AddState(settings)
        .AddNetworking(options)
        .AddStorage()
        .AddCatalogue()
        .AddReading()
        .AddDiagnosticSources()
        .AddMonitoring()
        .AddLifecycle()
        .AddHosting()
        .AddBackgroundServices(options);

    private static IServiceCollection AddState(this IServiceCollection services, NodeSettings settings) => services
        .AddSingleton(settings)
        .AddSingleton<LiveSettings>()
        .AddSingleton<SwarmHandle>()
        .AddSingleton(s => StateFolder.Acquire(s.GetRequiredService<DaemonOptions>().StateFolder))
        .AddSingleton<NodeRandomness>()
        .AddSingleton(s => NodeKey.LoadOrCreate(
            s.GetRequiredService<StateFolder>().NodeKeyPath, s.GetRequiredService<NodeRandomness>().GenerateKey))
        .AddSingleton(s => RecoveryFolderFallback.AttachTo(
            DeletedRecordRecovery.OpenStore(
                s.GetRequiredService<StateFolder>().FolderPath, s.GetRequiredService<TimeProvider>()),
            s.GetRequiredService<ILogger<RecoveryFolderFallback>>()))
        .AddSingleton(s => s.GetRequiredService<NodeStore>().TestRestores)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Scrubs)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Content);

    private static IServiceCollection AddCatalogue(this IServiceCollection services) => services
        .AddSingleton<SigningKeySelector>()
        .AddSingleton<CatalogueService>()
        .AddSingleton<CommitCurator>()
        .AddSingleton<ModelAliasRecorder>()
        .AddSingleton<GitCommitProofBuilder>()
        .AddSingleton<RuleSigner>()
        .AddSingleton<CuratorPermissionService>()
        .AddSingleton<ProposalReviews>()
        .AddSingleton<ModelProposalService>()
        .AddSingleton<AttachmentFetcher>()
        .AddSingleton<CommitProofProvider>();

    private static IServiceCollection AddReading(this IServiceCollection services) => services
        .AddSingleton<PieceDamageReporter>()
        .AddSingleton<OwnDisks>();

    /// <summary>Registers the diagnostic sources of every layer, in the order in which they are checked.</summary>
    private static IServiceCollection AddDiagnosticSources(this IServiceCollection services) => services
        .AddWithRoles<RecoveryMetadataUpdateLoop>(typeof(IDiagnosticSource), typeof(IModelFolderObserver))
        .AddSharedSource<AttachmentKeeper>()
        .AddSharedSource<FindableSetting>()
        .AddSharedSource<DhtLimit>()
        .AddSingleton<IDiagnosticSource, DonationDiagnostics>()
        .AddSharedSource<ReplicaWarnings>()
        .AddSingleton<IDiagnosticSource, StateFolderDiagnostics>()
        .AddSingleton<IDiagnosticSource, BackedUpKeyList>()
        .AddSingleton<IDiagnosticSource, ContainerVolumeDiagnostics>()
        .AddSingleton<IDiagnosticSource, DiskSpeedDiagnostics>()
        .AddSharedSource<CheckProgress>()
        .AddSharedSource<OriginRegistry>()
        .AddSingleton<IDiagnosticSource, NodeSelfCheckDiagnostics>()
        .AddWithRoles<NetworkDiagnostics>(typeof(IDiagnosticSource))
        .AddSingleton<IDiagnosticSource, UnreachableHolderDiagnostics>()
        .AddSingleton<IDiagnosticSource, VersionDiagnostics>()
        .AddSingleton<IDiagnosticSource, AuditDiagnostics>()
        .AddSingleton<IDiagnosticSource, ModelDiagnostics>()
        .AddSharedSource<ArrivalDiagnostics>()
        .AddSingleton<IDiagnosticSource, SettingDiagnostics>()
        .AddSharedSource<StartupNetworkJoiner>()
        .AddSingleton<IDiagnosticSource, PauseDiagnostics>()
        .AddSingleton<IDiagnosticSource, ProposedModelDiagnostics>()
        .AddSingleton<IDiagnosticSource, WithdrawalDiagnostics>()
        .AddSingleton<IDiagnosticSource, FounderDiagnostics>()
        .AddSingleton<PublicRouteDetector>()
        .AddSharedSource<OutsiderReachDiagnostics>()
        .AddSharedSource<PortDiagnostics>()
        .AddSingleton<IDiagnosticSource, ScrubDiagnostics>()
        .AddSharedSource<NotificationFailureTracker>()
        .AddSingleton<IDiagnosticSource, BackgroundFailureDiagnostics>();

    /// <summary>Registers a diagnostic source that other services can also depend on.</summary>
    private static IServiceCollection AddSharedSource<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services)
        where T : class, IDiagnosticSource => services.AddWithRoles<T>(typeof(IDiagnosticSource));

    private static IServiceCollection AddMonitoring(this IServiceCollection services) => services
        .AddSingleton<DiagnosticCollector>()
        .AddSingleton<PortForwardingAdvice>()
        .AddSingleton<CopyCountAcknowledgement>()
        .AddSingleton<DepartureTracker>()
        .AddSingleton<DiagnosticResultCache>()
        .AddSingleton<NotificationReceivers>()
        .AddSingleton<RecipientNotifier>()
        .AddSingleton<NotificationSender>();

    private static IServiceCollection AddLifecycle(this IServiceCollection services) => services
        .AddSingleton<NetworkMembershipManager>()
        .AddSingleton<NetworkRuleEditor>()
        .AddSingleton<StateFileRepairer>()
        .AddWithRoles<RequiredFileVerifier>(typeof(IRequiredFileVerifier))
        .AddSingleton<RecoveryMetadataWriter>()
        .AddSingleton<WithdrawnCommitFiles>()
        .AddSingleton<RecoveryMetadataImporter>()
        .AddSingleton<OrphanedDonationImporter>();

    private static IServiceCollection AddHosting(this IServiceCollection services) => services
        .AddSingleton(SystemdNotifier.FromEnvironment())
        .AddSingleton<IBackgroundErrorPolicy, BackgroundErrorPolicy>()
        .AddSingleton<OwnRecordGuard>()
        .AddSingleton<CoreOutputExecutor>()
        .AddSingleton<GossipFrameRouter>();

    private static IServiceCollection AddBackgroundServices(this IServiceCollection services, DaemonOptions options)
    {
        services
            .AddHosted<StoreResumeLoop>(StartupOrder.Limits)
            .AddHosted<ModelReaderFactory>(StartupOrder.Limits)
            .AddHosted<PauseConditionMonitor>(StartupOrder.Limits)
            .AddHosted<BandwidthLimitLoop>(StartupOrder.Limits)
            .AddHosted<TrafficTotalsSaver>(StartupOrder.Limits)
            .AddHosted<WebSeedProxyServer>(StartupOrder.Limits)
            .AddHosted<AuditResponder>(StartupOrder.Swarm)
            .AddHosted<GossipServer>(StartupOrder.Swarm)
            .AddHosted<GossipStreamTable>(StartupOrder.Swarm)
            .AddHosted<AuditSender>(StartupOrder.Swarm)
            .AddHosted<LegacyProposalImporter>(StartupOrder.Swarm)
            .AddSingleton(SettleBarrier.Create)
            .AddHosted<SwarmEventLoop>(StartupOrder.Swarm)
            .AddHosted<SwarmCoreLauncher>(StartupOrder.Swarm)
            .AddHosted<ModelDeclineRuleService>(StartupOrder.Swarm)
            .AddHosted<HostNameResolver>(StartupOrder.Swarm)
            .AddHosted<DhtPeerDiscovery>(StartupOrder.Swarm)
            .AddHosted<PortMapper>(StartupOrder.Swarm)
            .AddHosted<RelayLoop>(StartupOrder.Swarm)
            .AddHosted<FinderRoleLoop>(StartupOrder.Swarm)
            .AddHosted<LocalAddressMonitor>(StartupOrder.Swarm)
            .AddHosted<LocalReplicaEventLoop>(StartupOrder.Replicas)
            .AddHosted<StartupReplicaLoader>(StartupOrder.Replicas)
            .AddHosted<DhtAnnounceLoop>(StartupOrder.Replicas)
            .AddHosted<UserFileMonitor>(StartupOrder.Replicas)
            .AddHosted<UnrecordedReplicaFinder>(StartupOrder.Replicas)
            .AddHosted<IdleStateLoop>(StartupOrder.Replicas)
            .AddHosted<StartupDiskSearch>(StartupOrder.Replicas)
            .AddHosted<DiskCatalogueLoop>(StartupOrder.Upkeep)
            .AddHosted<GitCommitProofPrefetcher>(StartupOrder.Upkeep)
            .AddHosted<CommitReporter>(StartupOrder.Upkeep)
            .AddHosted<AttachmentKeeper>(StartupOrder.Upkeep)
            .AddHosted<RecoveryMetadataImportLoop>(StartupOrder.Upkeep)
            .AddHosted<RecoveryMetadataUpdateLoop>(StartupOrder.Upkeep)
            .AddHosted<PendingRuleLoop>(StartupOrder.Upkeep)
            .AddHosted<ImportedKeyLoop>(StartupOrder.Upkeep)
            .AddHosted<DroppedCommitRecovery>(StartupOrder.Upkeep)
            .AddHosted<MissedWithdrawalLoop>(StartupOrder.Upkeep)
            .AddHosted<CommitRecordLoop>(StartupOrder.Upkeep)
            .AddHosted<CatalogueRecordRenewer>(StartupOrder.Upkeep);
        if (!options.IsLoopbackOnly) services.AddHosted<UploadPacingLoop>(StartupOrder.Upkeep);
        return services
            .AddHosted<ScrubLoop>(StartupOrder.Monitoring)
            .AddHosted<MetadataScrubLoop>(StartupOrder.Monitoring)
            .AddHosted<DiagnosticMonitor>(StartupOrder.Monitoring)
            .AddHosted<NotificationLoop>(StartupOrder.Monitoring)
            .AddHosted<HistoryRecorder>(StartupOrder.Monitoring)
            .AddHosted<OfferQueue>(StartupOrder.Jobs)
            .AddHosted<WithdrawnModelDeleter>(StartupOrder.Jobs)
            .AddHosted<WithdrawnCommitDeleter>(StartupOrder.Jobs)
            .AddHosted<StartupNetworkJoiner>(StartupOrder.Commands)
            .AddHosted<SettingsReloadLoop>(StartupOrder.Settings)
            .AddHosted<LateVolumeLoop>(StartupOrder.Monitoring)
            .AddHosted<DatabaseBackupLoop>(StartupOrder.Ready)
            .AddHosted<RecentModelsLoop>(StartupOrder.Ready)
            .AddHosted<ClockAgreementMonitor>(StartupOrder.Ready)
            .AddHosted<ReadinessNotifier>(StartupOrder.Ready);
    }
}
