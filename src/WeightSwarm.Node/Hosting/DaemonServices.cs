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
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Hosting;

/// <summary>
/// Registers the daemon's services, one method per subsystem. Hosted services start in registration order.
/// </summary>
internal static class DaemonServices
{
    public static IServiceCollection AddMachine(
        this IServiceCollection services, DaemonOptions options, NodeSettings settings) => services
        .AddSingleton(options)
        .AddSingleton(settings)
        .AddSingleton<LiveSettings>()
        .AddSingleton(TimeProvider.System)
        .AddSingleton<Clock>()
        .AddSingleton<HostFailure>()
        .AddSingleton(SystemdNotifier.FromEnvironment())
        .AddSingleton<IVolumes, LinuxVolumes>();

    public static IServiceCollection AddStore(this IServiceCollection services) => services
        .AddSingleton(s => StateFolder.Acquire(s.GetRequiredService<DaemonOptions>().StateFolder))
        .AddSingleton(s => NodeKey.LoadOrCreate(s.GetRequiredService<StateFolder>().NodeKeyPath))
        .AddSingleton(s => RecordSalvage.OpenStore(
            s.GetRequiredService<StateFolder>().FolderPath, s.GetRequiredService<TimeProvider>()))
        .AddSingleton(s =>
            SelfSignedCertificate.Create(s.GetRequiredService<NodeKey>(), s.GetRequiredService<TimeProvider>()))
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Drills)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Scrubs)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Content);

    public static IServiceCollection AddDonations(this IServiceCollection services) => services.AddSingleton(s =>
    {
        var store = s.GetRequiredService<NodeStore>();
        var ledger = new DonationLedger(
            store.Donations, s.GetRequiredService<NodeKey>().Id, s.GetRequiredService<StateFolder>().FolderPath,
            s.GetRequiredService<IVolumes>(), s.GetRequiredService<TimeProvider>());
        if (store.WasRebuilt) ledger.RecoverDefault();
        return ledger;
    });

    public static IServiceCollection AddTorrents(this IServiceCollection services) => services
        .AddSingleton<IEngineFactory, LibtorrentFactory>()
        .AddSingleton<EngineHost>()
        .AddSingleton<BandwidthLimiter>()
        .AddHosted<BandwidthLoop>()
        .AddSingleton<TrafficMeter>()
        .AddHosted<TrafficLoop>();

    public static IServiceCollection AddPausing(this IServiceCollection services, DaemonOptions options)
    {
        services.AddSingleton<ManualPause>().AddSingleton<IPauseSource>(s => s.GetRequiredService<ManualPause>());
        // A loopback-only daemon is for testing, so it ignores metered links and the battery.
        if (!options.IsLoopbackOnly)
            services.AddSingleton<IMeteredLink, NetworkManagerLink>()
                .AddSingleton<IPauseSource, MeteredPause>()
                .AddSingleton<IPauseSource>(
                    s => new BatteryPause(BatteryPause.SystemFolder, s.GetRequiredService<LiveSettings>()));
        return services.AddSingleton<WorkGate>().AddHosted<PauseLoop>();
    }

    public static IServiceCollection AddOrigins(this IServiceCollection services) => services
        .AddSingleton<OriginTracker>()
        .AddHosted<WebSeedShim>();

    public static IServiceCollection AddWeights(this IServiceCollection services) => services
        .AddSingleton<SourceGuard>()
        .AddSingleton<ModelAdder>()
        .AddSingleton<CommitEntryMatcher>()
        .AddSingleton<PrivacyCheck>()
        .AddSingleton<CatalogueSurvey>()
        .AddSingleton<PartialModelAdopter>()
        .AddSingleton<ModelAdopter>()
        .AddSingleton<ModelInterestTracker>()
        .AddSingleton<ModelRestorer>()
        .AddHosted<RestoreDrill>();

    public static IServiceCollection AddGossip(this IServiceCollection services) => services
        .AddSingleton<SwarmInbox>()
        .AddSingleton<ReachabilityTracker>()
        .AddSingleton<OwnEndpoints>()
        .AddSingleton<ContentServer>()
        .AddSingleton<ContentFetcher>()
        .AddSingleton<GossipGate>()
        .AddSingleton<GossipDialer>()
        .AddHosted<PossessionProofServer>()
        .AddHosted<GossipServer>()
        .AddHosted<SessionTable>()
        .AddSingleton<ChallengeExchange>()
        .AddSingleton<LeafChallenger>()
        .AddSingleton<AuditLayouts>()
        .AddHosted<ReleaseProofRequester>()
        .AddHosted<AuditSender>()
        .AddHosted<TimedChallengeServer>()
        .AddHosted<TimedChallengeSender>()
        .AddHosted<ProgressServer>()
        .AddHosted<ProgressChallengeSender>()
        .AddSingleton<FrameRouter>()
        .AddHosted<ProposalImport>()
        .AddHosted<SwarmLoop>()
        .AddHosted<NetworkService>()
        .AddHosted<DhtRendezvous>()
        .AddHosted<PortMapper>()
        .AddHosted<AddressMonitor>();

    public static IServiceCollection AddCuration(this IServiceCollection services) => services
        .AddSingleton<CatalogueKeys>()
        .AddSingleton<CatalogueService>()
        .AddHosted<CatalogueMaintenance>()
        .AddSingleton<CuratorService>()
        .AddSingleton<ProposalService>()
        .AddSingleton<DeclineService>();

    public static IServiceCollection AddReplication(this IServiceCollection services) => services
        .AddSingleton<NatHolderCaller>()
        .AddSingleton<ModelContentProvider>()
        .AddSingleton<CommitProofs>()
        .AddSingleton<Quarantine>()
        .AddSingleton<DiskHealthMonitor>()
        .AddSingleton<IHeldModels, HeldModels>()
        .AddReplica()
        .AddHosted<EntryRebuilder>()
        .AddHosted<CommitProofFetcher>();

    // A loopback-only daemon contacts no server on its own, unless the owner has enabled local origins.
    public static IServiceCollection AddUpstream(this IServiceCollection services, DaemonOptions options) =>
        options is { IsLoopbackOnly: true, LocalOrigins: false } ? services : services
            .AddSingleton<HubOriginProbe>()
            .AddSingleton<WebOriginProbe>()
            .AddHosted<OriginMonitor>();

    public static IServiceCollection AddScrub(this IServiceCollection services) => services
        .AddSingleton<ILoadGauge, LoadGauge>()
        .AddSingleton<Func<IScrubReader>>(() => new DiskReader())
        .AddSingleton(CreateScrubTimings)
        .AddSingleton<ScrubProgress>()
        .AddSingleton<ReadSpeed>()
        .AddSingleton<HeldVerifier>()
        .AddHosted<ScrubLoop>();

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

    public static IServiceCollection AddWeb(this IServiceCollection services, DaemonOptions options)
    {
        services
            .AddSingleton<LocalWebPort>()
            .AddSingleton<Metrics>()
            .AddSingleton<ReadinessCheck>()
            .AddHosted<CopyRecorder>()
            .AddSingleton<OwnerAuthenticator>()
            .AddSingleton<TestRestoreRunner>()
            .AddSingleton<IWebPart, OwnerSignIn>()
            .AddSingleton<IWebPart, PageAssets>()
            .AddSingleton<IWebPart, OverviewPage>()
            .AddSingleton<IWebPart, DashboardActions>()
            .AddSingleton<CommitProofCache>()
            .AddSingleton<IWebPart, ModelPage>()
            .AddLoading()
            .AddHosted<LocalHttpServer>();
        return options.LanPort is null ? services : services.AddHosted<LanHttpServer>();
    }

    private static IServiceCollection AddLoading(this IServiceCollection services) => services
        .AddSingleton<ModelLibrary>()
        .AddSingleton<OnDemandFetcher>()
        .AddSingleton<PieceStream>()
        .AddSingleton<FileRequestHandler>()
        .AddSingleton<HubEndpoint>();

    public static IServiceCollection AddDiagnostics(this IServiceCollection services) => services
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
        .AddHosted<DiagnosticMonitor>();

    public static IServiceCollection AddNotices(this IServiceCollection services) => services
        .AddSingleton<DeliveryTracker>()
        .AddSingleton<Receivers>()
        .AddSingleton<NotificationSender>()
        .AddHosted<NoticeLoop>();

    public static IServiceCollection AddControl(this IServiceCollection services) => services
        .AddSingleton<DaemonFacts>()
        .AddSingleton<HealthReader>()
        .AddSingleton<TransferMapper>()
        .AddSingleton<StatusHandler>()
        .AddHosted<OfferQueue>()
        .AddSingleton<NetworkSwitch>()
        .AddSingleton<RuleChanges>()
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
        .AddSingleton<CommitProofBackfill>()
        .AddSingleton<DownloadHandler>()
        .AddSingleton<AdoptHandler>()
        .AddSingleton<FileFinder>()
        .AddSingleton<FindHandler>()
        .AddSingleton<LocateHandler>()
        .AddSingleton<TorrentDownloader>()
        .AddHosted<DownloadJobs>()
        .AddSingleton<ControlService>()
        .AddHosted<ControlServer>()
        .AddHosted<ReloadLoop>()
        .AddHosted<ConfiguredDonations>()
        .AddHosted<DatabaseBackupLoop>()
        .AddHosted<DeadlineLoop>()
        .AddHosted<ReadinessNotifier>();
}
