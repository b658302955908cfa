using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Api.Publishing;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Catalogue.Provenance;
using WeightSwarm.Node.Export.Restore;
using WeightSwarm.Node.Hosting.Driver;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Import.Follow;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Lifecycle.Upgrades;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.History;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.Monitoring.OriginChecks;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Hosting;

/// <summary>The daemon's background services. They start in this order and stop in reverse.</summary>
internal static class StartupOrder
{
    public static IServiceCollection AddBackgroundServices(this IServiceCollection services, DaemonOptions options)
    {
        services
            .AddHosted<PauseConditionMonitor>()
            .AddHosted<BandwidthLimitLoop>()
            .AddHosted<TrafficTotalsSaver>()
            .AddHosted<WebSeedProxyServer>()
            .AddHosted<TestRestoreService>()
            .AddHosted<AuditResponder>()
            .AddHosted<GossipServer>()
            .AddHosted<GossipStreamTable>()
            .AddHosted<AuditSender>()
            .AddHosted<LegacyProposalImporter>()
            .AddHosted<SwarmEventLoop>()
            .AddHosted<SwarmCoreLauncher>()
            .AddHosted<ModelDeclineRuleService>()
            .AddHosted<HostNameResolver>()
            .AddHosted<DhtPeerDiscovery>()
            .AddHosted<PortMapper>()
            .AddHosted<RelayLoop>()
            .AddHosted<LocalAddressMonitor>()
            .AddHosted<ControlServer>()
            .AddHosted<LocalReplicaEventLoop>()
            .AddHosted<StartupReplicaLoader>()
            .AddHosted<DhtAnnounceLoop>()
            .AddHosted<UserFileMonitor>()
            .AddHosted<UnrecordedReplicaFinder>()
            .AddHosted<StartupDiskSearch>()
            .AddHosted<CatalogueEntryRebuilder>()
            .AddHosted<GitCommitProofPrefetcher>()
            .AddHosted<RecoveryMetadataImportLoop>()
            .AddHosted<RecoveryMetadataUpdateLoop>()
            .AddHosted<CatalogueRecordRenewer>();
        if (!options.IsLoopbackOnly) services.AddHosted<UploadPacingLoop>();
        // A loopback-only daemon contacts no server on its own, unless the owner has enabled local origins.
        if (!options.IsLoopbackOnly || options.LocalOrigins) services.AddHosted<OriginMonitor>();
        services
            .AddHosted<ScrubLoop>()
            .AddHosted<DiagnosticMonitor>()
            .AddHosted<NotificationLoop>()
            .AddHosted<HistoryRecorder>()
            .AddHosted<LoopbackHttpServer>();
        if (options.LanPort is not null) services.AddHosted<LanHttpServer>();
        return services
            .AddHosted<RemoteDashboardServer>()
            .AddHosted<OfferQueue>()
            .AddHosted<WithdrawnModelDeleter>()
            .AddHosted<DownloadJobManager>()
            .AddHosted<StartupNetworkJoiner>()
            .AddHosted<FollowLoop>()
            .AddHosted<ControlApiStartupGate>()
            .AddHosted<SitePublisher>()
            .AddHosted<SettingsReloadLoop>()
            .AddHosted<DonationConfigApplier>()
            .AddHosted<DatabaseBackupLoop>()
            .AddHosted<ClockAgreementMonitor>()
            .AddHosted<ReadinessNotifier>();
    }
}
