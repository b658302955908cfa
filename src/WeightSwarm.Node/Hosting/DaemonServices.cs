using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Hosting.Driver;
using WeightSwarm.Node.Import.Downloads;
using WeightSwarm.Node.Import.Follow;
using WeightSwarm.Node.Lifecycle.Networks;
using WeightSwarm.Node.Lifecycle.Recovery;
using WeightSwarm.Node.Lifecycle.Upgrades;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Monitoring.Notifications;
using WeightSwarm.Node.Monitoring.OriginChecks;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Networking.Pausing;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;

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
        .AddSingleton<SwarmHandle>()
        .AddSingleton(s => StateFolder.Acquire(s.GetRequiredService<DaemonOptions>().StateFolder))
        .AddSingleton(s => NodeKey.LoadOrCreate(s.GetRequiredService<StateFolder>().NodeKeyPath))
        .AddSingleton(s => DeletedRecordRecovery.OpenStore(
            s.GetRequiredService<StateFolder>().FolderPath, s.GetRequiredService<TimeProvider>()))
        .AddSingleton(s => s.GetRequiredService<NodeStore>().TestRestores)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Scrubs)
        .AddSingleton(s => s.GetRequiredService<NodeStore>().Content);

    public static IServiceCollection AddMonitoring(this IServiceCollection services) => services
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<RecoveryMetadataUpdateLoop>())
        .AddSingleton<IDiagnosticSource, DonationDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<ReplicaWarnings>())
        .AddSingleton<IDiagnosticSource, StateFolderDiagnostics>()
        .AddSingleton<IDiagnosticSource, ContainerVolumeDiagnostics>()
        .AddSingleton<IDiagnosticSource, DiskSpeedDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<DownloadJobManager>())
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<OriginRegistry>())
        .AddSingleton<IDiagnosticSource, NodeSelfCheckDiagnostics>()
        .AddSingleton<IDiagnosticSource, NetworkDiagnostics>()
        .AddSingleton<IDiagnosticSource, PortDiagnostics>()
        .AddSingleton<IDiagnosticSource, UnreachableHolderDiagnostics>()
        .AddSingleton<IDiagnosticSource, VersionDiagnostics>()
        .AddSingleton<IDiagnosticSource, AuditDiagnostics>()
        .AddSingleton<IDiagnosticSource, ModelDiagnostics>()
        .AddSingleton<IDiagnosticSource, OmittedFileDiagnostics>()
        .AddSingleton<IDiagnosticSource, SettingDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<DonationConfigApplier>())
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<StartupNetworkJoiner>())
        .AddSingleton<IDiagnosticSource, PauseDiagnostics>()
        .AddSingleton<IDiagnosticSource, ProposedModelDiagnostics>()
        .AddSingleton<IDiagnosticSource, FollowDiagnostics>()
        .AddSingleton<IDiagnosticSource, ScrubDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<NotificationFailureTracker>())
        .AddSingleton<DiagnosticCollector>()
        .AddSingleton<PortForwardingAdvice>()
        .AddSingleton<CopyCountAcknowledgement>()
        .AddSingleton<DiagnosticResultCache>()
        .AddSingleton<NotificationFailureTracker>()
        .AddSingleton<NotificationReceivers>()
        .AddSingleton<RecipientNotifier>()
        .AddSingleton<NotificationSender>()
        .AddSingleton<OriginProbe>()
        .AddSingleton<HuggingFaceOriginProbe>()
        .AddSingleton<DownloadUrlChecker>();

    public static IServiceCollection AddHosting(this IServiceCollection services) => services
        .AddSingleton(SystemdNotifier.FromEnvironment())
        .AddSingleton<CoreOutputExecutor>()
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
}
