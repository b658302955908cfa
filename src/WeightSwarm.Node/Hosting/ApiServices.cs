using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard;
using WeightSwarm.Node.Api.Dashboard.Adding;
using WeightSwarm.Node.Api.Dashboard.Donating;
using WeightSwarm.Node.Api.Dashboard.Limits;
using WeightSwarm.Node.Api.Dashboard.Listing;
using WeightSwarm.Node.Api.Dashboard.Models;
using WeightSwarm.Node.Api.Http;

namespace WeightSwarm.Node.Hosting;

/// <summary>Registers the control API, the dashboard and the metrics.</summary>
internal static class ApiServices
{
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
}
