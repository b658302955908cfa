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
        if (store.IsAnew) ledger.FindDefault();
        return ledger;
    });

    public static IServiceCollection AddTorrents(this IServiceCollection services) => services
        .AddSingleton<IEngineFactory, LibtorrentFactory>()
        .AddSingleton<EngineHost>()
        .AddSingleton<Bandwidth>()
        .AddHosted<BandwidthLoop>()
        .AddSingleton<Traffic>()
        .AddHosted<TrafficLoop>();

    public static IServiceCollection AddPausing(this IServiceCollection services, DaemonOptions options)
    {
        services.AddSingleton<OwnersPause>().AddSingleton<IPauseSource>(s => s.GetRequiredService<OwnersPause>());
        // A loopback-only daemon is for testing, so it ignores metered links and the battery.
        if (!options.StaysOnLoopback)
            services.AddSingleton<IMeteredLink, NetworkManagerLink>()
                .AddSingleton<IPauseSource, MeteredPause>()
                .AddSingleton<IPauseSource>(
                    s => new Battery(Battery.SystemFolder, s.GetRequiredService<LiveSettings>()));
        return services.AddSingleton<WorkGate>().AddHosted<PauseLoop>();
    }

    public static IServiceCollection AddOrigins(this IServiceCollection services) => services
        .AddSingleton<OriginBook>()
        .AddHosted<WebSeedShim>();

    public static IServiceCollection AddWeights(this IServiceCollection services) => services
        .AddSingleton<SourceGuard>()
        .AddSingleton<ModelAdder>()
        .AddSingleton<CommitEntries>()
        .AddSingleton<PrivacyCheck>()
        .AddSingleton<CatalogueSurvey>()
        .AddSingleton<PartAdoption>()
        .AddSingleton<ModelAdoption>()
        .AddSingleton<ModelWants>()
        .AddSingleton<ModelRestorer>()
        .AddHosted<RestoreDrill>();

    public static IServiceCollection AddGossip(this IServiceCollection services) => services
        .AddSingleton<SwarmInbox>()
        .AddSingleton<Reach>()
        .AddSingleton<OwnEndpoints>()
        .AddSingleton<ContentServer>()
        .AddSingleton<ContentFetcher>()
        .AddSingleton<GossipGate>()
        .AddSingleton<GossipDialer>()
        .AddHosted<ReceiptServer>()
        .AddHosted<GossipServer>()
        .AddHosted<SessionTable>()
        .AddSingleton<ChallengeExchange>()
        .AddSingleton<LeafChallenger>()
        .AddSingleton<AuditLayouts>()
        .AddHosted<ReceiptAsker>()
        .AddHosted<AuditAsker>()
        .AddHosted<TimedServer>()
        .AddHosted<TimedAsker>()
        .AddHosted<ProgressServer>()
        .AddHosted<ProgressAsker>()
        .AddSingleton<FrameRouter>()
        .AddHosted<ProposalImport>()
        .AddHosted<SwarmLoop>()
        .AddHosted<NetworkService>()
        .AddHosted<DhtRendezvous>()
        .AddHosted<PortMapper>()
        .AddHosted<AddressWatch>();

    public static IServiceCollection AddCuration(this IServiceCollection services) => services
        .AddSingleton<CatalogueKeys>()
        .AddSingleton<CatalogueService>()
        .AddHosted<CatalogueMaintenance>()
        .AddSingleton<CuratorService>()
        .AddSingleton<ProposalService>()
        .AddSingleton<ConsentService>();

    public static IServiceCollection AddReplication(this IServiceCollection services) => services
        .AddSingleton<HiddenHolders>()
        .AddSingleton<ModelContents>()
        .AddSingleton<CommitProofs>()
        .AddSingleton<Quarantine>()
        .AddSingleton<DiskWatch>()
        .AddSingleton<IHeldModels, HeldModels>()
        .AddCustody()
        .AddHosted<EntryRebuilder>()
        .AddHosted<ProofKeeper>();

    // A loopback-only daemon contacts no server on its own, unless the owner has enabled local origins.
    public static IServiceCollection AddUpstream(this IServiceCollection services, DaemonOptions options) =>
        options is { StaysOnLoopback: true, LocalOrigins: false } ? services : services
            .AddSingleton<HubLook>()
            .AddSingleton<WebLook>()
            .AddHosted<OriginWatch>();

    public static IServiceCollection AddScrub(this IServiceCollection services) => services
        .AddSingleton<ILoadGauge, LoadGauge>()
        .AddSingleton<Func<IScrubReader>>(() => new DiskReader())
        .AddSingleton(PaceOf)
        .AddSingleton<ScrubProgress>()
        .AddSingleton<ReadSpeed>()
        .AddSingleton<HeldVerifier>()
        .AddHosted<ScrubLoop>();

    // Resolve eagerly: after a failed start, a loop that is still running would find the container disposed.
    private static ScrubPace PaceOf(IServiceProvider services)
    {
        var (inbox, gate) = (services.GetRequiredService<SwarmInbox>(), services.GetRequiredService<WorkGate>());
        var table = services.GetRequiredService<CustodyTable>();
        return cancellation => inbox.AskAsync(
            core => gate.IsPaused ? null : core?.Charter?.Policy.Pace ?? (table.Models.IsEmpty ? null : Pace.Real),
            cancellation);
    }

    public static IServiceCollection AddWeb(this IServiceCollection services, DaemonOptions options)
    {
        services
            .AddSingleton<LocalWebPort>()
            .AddSingleton<Metrics>()
            .AddSingleton<ReadyLook>()
            .AddHosted<CopyRecorder>()
            .AddSingleton<OwnerPass>()
            .AddSingleton<TrialRestore>()
            .AddSingleton<IWebPart, OwnerDoor>()
            .AddSingleton<IWebPart, PageAssets>()
            .AddSingleton<IWebPart, OverviewPage>()
            .AddSingleton<IWebPart, Changes>()
            .AddSingleton<ProofLook>()
            .AddSingleton<IWebPart, ModelPage>()
            .AddLoading()
            .AddHosted<LocalWeb>();
        return options.LanPort is null ? services : services.AddHosted<LanWeb>();
    }

    private static IServiceCollection AddLoading(this IServiceCollection services) => services
        .AddSingleton<ModelLibrary>()
        .AddSingleton<MissingPieces>()
        .AddSingleton<PieceStream>()
        .AddSingleton<FileReplies>()
        .AddSingleton<HubEndpoint>();

    public static IServiceCollection AddTroubles(this IServiceCollection services) => services
        .AddSingleton<ITroubleSource, DonationTroubles>()
        .AddSingleton<ITroubleSource, CustodyTroubles>()
        .AddSingleton<ITroubleSource, StateTroubles>()
        .AddSingleton<ITroubleSource, SpeedTroubles>()
        .AddSingleton<ITroubleSource, WorkTroubles>()
        .AddSingleton<ITroubleSource, SelfTroubles>()
        .AddSingleton<ITroubleSource, NetworkTroubles>()
        .AddSingleton<ITroubleSource, PortTroubles>()
        .AddSingleton<ITroubleSource, MemberTroubles>()
        .AddSingleton<ITroubleSource, AuditTroubles>()
        .AddSingleton<ITroubleSource, ModelTroubles>()
        .AddSingleton<ITroubleSource, SettingTroubles>()
        .AddSingleton<ITroubleSource>(s => s.GetRequiredService<ConfiguredDonations>())
        .AddSingleton<ITroubleSource, PauseTroubles>()
        .AddSingleton<ITroubleSource, ProposalTroubles>()
        .AddSingleton<ITroubleSource, CheckTroubles>()
        .AddSingleton<ITroubleSource>(s => s.GetRequiredService<Deliveries>())
        .AddSingleton<TroubleList>()
        .AddSingleton<LatestTroubles>()
        .AddHosted<TroubleWatch>();

    public static IServiceCollection AddNotices(this IServiceCollection services) => services
        .AddSingleton<Deliveries>()
        .AddSingleton<Receivers>()
        .AddSingleton<Messenger>()
        .AddHosted<NoticeLoop>();

    public static IServiceCollection AddControl(this IServiceCollection services) => services
        .AddSingleton<DaemonFacts>()
        .AddSingleton<HealthReader>()
        .AddSingleton<Movement>()
        .AddSingleton<StatusVerbs>()
        .AddHosted<OfferQueue>()
        .AddSingleton<NetworkSwitch>()
        .AddSingleton<RuleChanges>()
        .AddSingleton<NetworkVerbs>()
        .AddSingleton<LeaveHandler>()
        .AddSingleton<OfferHandler>()
        .AddSingleton<DonationVerbs>()
        .AddSingleton<ClientLinks>()
        .AddSingleton<ModelVerbs>()
        .AddSingleton<RestoreVerbs>()
        .AddSingleton<VerifyVerbs>()
        .AddSingleton<PlanVerbs>()
        .AddSingleton<WhatIfVerbs>()
        .AddSingleton<CurationVerbs>()
        .AddSingleton<ConsentVerbs>()
        .AddSingleton<UnshareVerbs>()
        .AddSingleton<LimitVerbs>()
        .AddSingleton<SettingVerbs>()
        .AddSingleton<PauseVerbs>()
        .AddSingleton<NotifyVerbs>()
        .AddSingleton<LabelVerbs>()
        .AddSingleton<WebVerbs>()
        .AddSingleton<LateProof>()
        .AddSingleton<HubVerbs>()
        .AddSingleton<AdoptVerbs>()
        .AddSingleton<FileFinder>()
        .AddSingleton<FindVerbs>()
        .AddSingleton<LocateVerb>()
        .AddSingleton<TorrentDownload>()
        .AddHosted<HubJobs>()
        .AddSingleton<ControlService>()
        .AddHosted<ControlServer>()
        .AddHosted<ReloadLoop>()
        .AddHosted<ConfiguredDonations>()
        .AddHosted<StoreUpkeep>()
        .AddHosted<DeadlineLoop>()
        .AddHosted<Readiness>();
}
