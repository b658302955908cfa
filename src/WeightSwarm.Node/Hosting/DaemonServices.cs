using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard;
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
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas;
using WeightSwarm.Node.Storage.Replicas.Dedup;
using WeightSwarm.Node.Storage.Replicas.Fetch;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;
using WeightSwarm.Node.Storage.Replicas.Repair;
using WeightSwarm.Node.Storage.Replicas.Seeding;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Registers the daemon's services, one method per layer. Background services are in <see cref="StartupOrder"/>.
/// </summary>
internal static class DaemonServices
{
    public static IServiceCollection AddPlatform(this IServiceCollection services, DaemonOptions options) => services
        .AddSingleton(options)
        .AddSingleton(TimeProvider.System)
        .AddSingleton<Clock>()
        .AddSingleton<HostFailure>()
        .AddSingleton<LocalWebPort>();

    public static IServiceCollection AddState(this IServiceCollection services, NodeSettings settings) => services
        .AddSingleton(settings)
        .AddSingleton<LiveSettings>()
        .AddSingleton<SwarmInbox>()
        .AddSingleton(s => StateFolder.Acquire(s.GetRequiredService<DaemonOptions>().StateFolder))
        .AddSingleton(s => NodeKey.LoadOrCreate(s.GetRequiredService<StateFolder>().NodeKeyPath))
        .AddSingleton(s => RecordSalvage.OpenStore(
            s.GetRequiredService<StateFolder>().FolderPath, s.GetRequiredService<TimeProvider>()))
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Drills)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Scrubs)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Content);

    public static IServiceCollection AddNetworking(this IServiceCollection services, DaemonOptions options) => services
        .AddPauseSources(options)
        .AddSingleton(s =>
            SelfSignedCertificate.Create(s.GetRequiredService<NodeKey>(), s.GetRequiredService<TimeProvider>()))
        .AddSingleton(s => new Listings(s.GetRequiredService<SwarmInbox>(), Listing.Find))
        .AddSingleton<ReachabilityTracker>()
        .AddSingleton<OwnEndpoints>()
        .AddSingleton<ContentServer>()
        .AddSingleton<ContentFetcher>()
        .AddSingleton<GossipGate>()
        .AddSingleton<GossipDialer>()
        .AddSingleton<ModelInterestTracker>()
        .AddSingleton<NatHolderCaller>()
        .AddSingleton<ModelContentProvider>()
        .AddSingleton<FileFinder>()
        .AddSingleton<OriginTracker>()
        .AddSingleton<WorkGate>()
        .AddSingleton<IEngineFactory, LibtorrentFactory>()
        .AddSingleton<EngineHost>()
        .AddSingleton<BandwidthLimiter>()
        .AddSingleton<TrafficMeter>();

    public static IServiceCollection AddStorage(this IServiceCollection services) => services
        .AddSingleton(CreateLedger)
        .AddSingleton(CreateScrubTimings)
        .AddSingleton<Func<IScrubReader>>(() => new DiskReader())
        .AddSingleton<ChallengeExchange>()
        .AddSingleton<LeafChallenger>()
        .AddSingleton<AuditLayouts>()
        .AddSingleton<IVolumes, LinuxVolumes>()
        .AddSingleton<IHeldModels, HeldModels>()
        .AddSingleton<FetchQueue>()
        .AddSingleton<ReplicaTable>()
        .AddSingleton<ReplicaWarnings>()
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
        .AddSingleton<LeftoverScanner>()
        .AddSingleton<ModelOpener>()
        .AddSingleton<SliceFetcher>()
        .AddSingleton<FileRecogniser>()
        .AddSingleton<InPlaceFindings>()
        .AddSingleton<FilesInPlace>()
        .AddSingleton<ModelIngester>()
        .AddSingleton<DonationVolumeMonitor>()
        .AddSingleton<DiskErrorHandler>()
        .AddSingleton<SliceRepair>()
        .AddSingleton<EngineEventHandler>()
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
        .AddSingleton<Quarantine>()
        .AddSingleton<DiskHealthMonitor>()
        .AddSingleton<ILoadGauge, LoadGauge>()
        .AddSingleton<ScrubProgress>()
        .AddSingleton<ReadSpeed>()
        .AddSingleton<HeldVerifier>();

    public static IServiceCollection AddCatalogue(this IServiceCollection services) => services
        .AddSingleton<CatalogueKeys>()
        .AddSingleton<CatalogueService>()
        .AddSingleton<CuratorService>()
        .AddSingleton<ProposalService>()
        .AddSingleton<DeclineService>()
        .AddSingleton<CommitProofs>();

    public static IServiceCollection AddImport(this IServiceCollection services) => services
        .AddSingleton<SourceGuard>()
        .AddSingleton<ModelAdder>()
        .AddSingleton<PrivacyCheck>()
        .AddSingleton<CatalogueSurvey>()
        .AddSingleton<PartialModelAdopter>()
        .AddSingleton<ModelAdopter>()
        .AddSingleton<CommitEntryMatcher>()
        .AddSingleton<CommitProofBackfill>()
        .AddSingleton<TorrentDownloader>();

    public static IServiceCollection AddExport(this IServiceCollection services) => services
        .AddSingleton<ModelLibrary>()
        .AddSingleton<OnDemandFetcher>()
        .AddSingleton<PieceStream>()
        .AddSingleton<FileRequestHandler>()
        .AddSingleton<HubEndpoint>()
        .AddSingleton<ModelRestorer>();

    public static IServiceCollection AddMonitoring(this IServiceCollection services) => services
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<MetadataLoop>())
        .AddSingleton<IDiagnosticSource, DonationDiagnostics>()
        .AddSingleton<IDiagnosticSource, ReplicaDiagnostics>()
        .AddSingleton<IDiagnosticSource, StateDiagnostics>()
        .AddSingleton<IDiagnosticSource, SpeedDiagnostics>()
        .AddSingleton<IDiagnosticSource, WorkDiagnostics>()
        .AddSingleton<IDiagnosticSource, SelfDiagnostics>()
        .AddSingleton<IDiagnosticSource, NetworkDiagnostics>()
        .AddSingleton<IDiagnosticSource, PortDiagnostics>()
        .AddSingleton<IDiagnosticSource, VersionDiagnostics>()
        .AddSingleton<IDiagnosticSource, AuditDiagnostics>()
        .AddSingleton<IDiagnosticSource, ModelDiagnostics>()
        .AddSingleton<IDiagnosticSource, SettingDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<ConfiguredDonations>())
        .AddSingleton<IDiagnosticSource, PauseDiagnostics>()
        .AddSingleton<IDiagnosticSource, ProposalDiagnostics>()
        .AddSingleton<IDiagnosticSource, ScrubDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<DeliveryTracker>())
        .AddSingleton<DiagnosticList>()
        .AddSingleton<LatestDiagnostics>()
        .AddSingleton<DeliveryTracker>()
        .AddSingleton<Receivers>()
        .AddSingleton<NotificationSender>()
        .AddSingleton<HubOriginProbe>()
        .AddSingleton<WebOriginProbe>();

    public static IServiceCollection AddLifecycle(this IServiceCollection services) => services
        .AddSingleton<IModelFolderObserver>(s => s.GetRequiredService<MetadataLoop>())
        .AddSingleton<NetworkSwitch>()
        .AddSingleton<RuleChanges>()
        .AddSingleton<MetadataWriter>()
        .AddSingleton<MetadataImporter>()
        .AddSingleton<DiskTakeOver>();

    public static IServiceCollection AddApi(this IServiceCollection services) => services
        .AddSingleton<DaemonFacts>()
        .AddSingleton<HealthReader>()
        .AddSingleton<TransferMapper>()
        .AddSingleton<StatusHandler>()
        .AddSingleton<NetworkHandler>()
        .AddSingleton<LeaveHandler>()
        .AddSingleton<OfferHandler>()
        .AddSingleton<DonationHandler>()
        .AddSingleton<ClientLinks>()
        .AddSingleton<ModelHandler>()
        .AddSingleton<RestoreHandler>()
        .AddSingleton<VerifyHandler>()
        .AddSingleton<PlanHandler>()
        .AddSingleton<WhatIfHandler>()
        .AddSingleton<CurationHandler>()
        .AddSingleton<ConsentHandler>()
        .AddSingleton<UnshareHandler>()
        .AddSingleton<LimitHandler>()
        .AddSingleton<SettingHandler>()
        .AddSingleton<PauseHandler>()
        .AddSingleton<NotifyHandler>()
        .AddSingleton<LabelHandler>()
        .AddSingleton<OpenWebHandler>()
        .AddSingleton<DownloadHandler>()
        .AddSingleton<AdoptHandler>()
        .AddSingleton<FindHandler>()
        .AddSingleton<LocateHandler>()
        .AddSingleton<ControlService>()
        .AddSingleton<TestRestoreRunner>()
        .AddSingleton<IWebPart, OwnerSignIn>()
        .AddSingleton<IWebPart, PageAssets>()
        .AddSingleton<IWebPart, OverviewPage>()
        .AddSingleton<IWebPart, DashboardActions>()
        .AddSingleton<CommitProofCache>()
        .AddSingleton<IWebPart, ModelPage>()
        .AddSingleton<Metrics>()
        .AddSingleton<ReadinessCheck>()
        .AddSingleton<OwnerAuthenticator>();

    public static IServiceCollection AddHosting(this IServiceCollection services) => services
        .AddSingleton(SystemdNotifier.FromEnvironment())
        .AddSingleton<FrameRouter>();

    private static IServiceCollection AddPauseSources(this IServiceCollection services, DaemonOptions options)
    {
        services.AddSingleton<ManualPause>().AddSingleton<IPauseSource>(s => s.GetRequiredService<ManualPause>());
        // A loopback-only daemon is for testing, so it ignores metered links and the battery.
        if (!options.IsLoopbackOnly)
            services.AddSingleton<IMeteredLink, NetworkManagerLink>()
                .AddSingleton<IPauseSource, MeteredPause>()
                .AddSingleton<IPauseSource>(
                    s => new BatteryPause(BatteryPause.SystemFolder, s.GetRequiredService<LiveSettings>()));
        return services;
    }

    private static DonationLedger CreateLedger(IServiceProvider s)
    {
        var store = s.GetRequiredService<NodeStore>();
        var ledger = new DonationLedger(
            store.Donations, s.GetRequiredService<NodeKey>().Id, s.GetRequiredService<StateFolder>().FolderPath,
            s.GetRequiredService<IVolumes>(), s.GetRequiredService<TimeProvider>());
        if (store.WasRebuilt) ledger.RecoverDefault();
        return ledger;
    }

    // Resolve eagerly: after a failed start, a loop that is still running would find the container disposed.
    private static ScrubTimingsProvider CreateScrubTimings(IServiceProvider services)
    {
        var (inbox, gate) = (services.GetRequiredService<SwarmInbox>(), services.GetRequiredService<WorkGate>());
        var table = services.GetRequiredService<ReplicaTable>();
        return cancellation => inbox.QueryAsync(
            core => gate.IsPaused
                ? null : core?.Charter?.Policy.Timings ?? (table.Models.IsEmpty ? null : Timings.Real),
            cancellation);
    }
}
