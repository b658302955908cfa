using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Networking.Dht;
using WeightSwarm.Node.Networking.Downloads;
using WeightSwarm.Node.Networking.Finding;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Networking.Streaming;
using WeightSwarm.Node.Networking.Torrents;
using WeightSwarm.Node.Networking.Tunnels;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Audits;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Hosting;

/// <summary>Registers the services of the networking layer, except its diagnostic sources.</summary>
internal static class NetworkingServices
{
    public static IServiceCollection AddNetworking(this IServiceCollection services, DaemonOptions options) => services
        .AddPauseSources(options)
        .AddSingleton<IPauseCondition, InterfaceDownPauseCondition>()
        .AddSingleton<IPauseCondition, StateDiskPauseCondition>()
        .AddSingleton<InterfaceBoundConnector>()
        .AddSingleton(s =>
            SelfSignedCertificate.Create(s.GetRequiredService<NodeKey>(), s.GetRequiredService<TimeProvider>()))
        .AddSingleton(
            s => new ListingLookup(s.GetRequiredService<SwarmHandle>(), ModelListing.Find))
        .AddSingleton<ReachabilityTracker>()
        .AddSingleton<AdvertisedEndpoints>()
        .AddSingleton<NodeDescriptionPublisher>()
        .AddSingleton<NetworkMembershipService>()
        .AddSingleton<InviteBuilder>()
        .AddSingleton<JoinConnectivityProbe>()
        .AddSingleton<PeerMetadataServer>()
        .AddSingleton<PeerMetadataFetcher>()
        .AddSingleton<GossipAdmissionControl>()
        .AddSingleton<DhtAnnouncer>()
        .AddSingleton<FindableModels>()
        .AddSingleton<FinderLimiter>()
        .AddSingleton<FinderGateway>()
        .AddSingleton<FinderContentFetcher>()
        .AddSingleton<V1.Finder.FinderBase, FinderService>()
        // The endpoints depend on the gossip server, which hosts the service that needs them.
        .AddSingleton<Func<AdvertisedEndpoints>>(s => s.GetRequiredService<AdvertisedEndpoints>)
        .AddSingleton<GossipDialer>()
        .AddTunnels()
        .AddSingleton<ModelContentProvider>()
        .AddSingleton<ManifestFileSearcher>()
        .AddSingleton<DeclinedHashMatcher>()
        .AddSingleton<WorkPauseGate>()
        .AddSingleton<ITorrentEngineFactory, LibtorrentEngineFactory>()
        .AddSingleton<TemporaryEngineFactory>()
        .AddSingleton<MemberFetchFactory>()
        .AddSingleton<TorrentEngineHost>()
        .AddSingleton<BandwidthLimiter>()
        .AddSingleton<MonthlyTrafficCounter>()
        .AddHosted<SupersededLimitRemover>(StartupOrder.Limits)
        .AddHosted<MemberAddressLoop>(StartupOrder.Limits)
        .AddSingleton(s => new AttachedFileThrottle(
            s.GetRequiredService<BandwidthLimiter>().JoinAsync, s.GetRequiredService<TimeProvider>()))
        .AddSingleton<AttachedFileGate>()
        .AddSingleton<GatewayTraffic>()
        .AddSingleton<HolderPieceFetcher>()
        .AddSingleton<TrafficMeter>();

    private static IServiceCollection AddTunnels(this IServiceCollection services) => services
        .AddSingleton<RelayPolicy>()
        .AddSingleton<RelayStatistics>()
        .AddSingleton<TunnelTransport>()
        .AddSingleton<TunnelRendezvous>()
        .AddSingleton<IBlockHashSender, BlockHashSender>()
        .AddSingleton<TunnelAcceptor>()
        .AddSingleton<TunnelDialer>()
        .AddSingleton<RelayedModelPolicy>()
        .AddSingleton<Relay>()
        .AddSingleton<ITunnelListener, TunnelListener>()
        .AddWithRoles<PeerConnector>(typeof(IPeerConnector))
        .AddSingleton<NatConnectBackRequester>()
        .AddSingleton<ReplicaPeerConnector>();

    private static IServiceCollection AddPauseSources(this IServiceCollection services, DaemonOptions options)
    {
        services.AddWithRoles<ManualPauseCondition>(typeof(IPauseCondition))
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
}
