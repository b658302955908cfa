using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard;
using WeightSwarm.Node.Api.Dashboard.Adding;
using WeightSwarm.Node.Api.Dashboard.Donating;
using WeightSwarm.Node.Api.Dashboard.Limits;
using WeightSwarm.Node.Api.Dashboard.Listing;
using WeightSwarm.Node.Api.Dashboard.Members;
using WeightSwarm.Node.Api.Dashboard.Models;
using WeightSwarm.Node.Api.Http;
using WeightSwarm.Node.Api.Publishing;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Hosting;

/// <summary>Registers the control API, the dashboard and the metrics.</summary>
internal static class ApiServices
{
    public static IServiceCollection AddApi(this IServiceCollection services) => services
        .Add<AddHandler>()
        .Add<AddReplyWriter>()
        .Add<AdoptLocalModelsHandler>()
        .Add<BandwidthLimitHandler>()
        .Add<OfferHandler>()
        .Add<CommitProofMapper>()
        .Add<ConfigCommandHandler>()
        .Add<CuratorCommandHandler>()
        .Add<DaemonRuntimeInfo>()
        .Add<DashboardCommandHandler>()
        .Add<DonatedSpaceHandler>()
        .Add<DonationReporter>()
        .Add<DrainHandler>()
        .Add<FindModelHandler>()
        .Add<FollowHandler>()
        .Add<HistoryHandler>()
        .Add<JoinNetworkHandler>()
        .Add<LeaveNetworkHandler>()
        .Add<LocateModelFilesHandler>()
        .Add<MemberHandler>()
        .Add<ModelCommandHandler>()
        .Add<ShowHandler>()
        .Add<ModelDeclineRuleHandler>()
        .Add<ModelFileLookup>()
        .Add<ModelHealthHandler>()
        .Add<ModelLookup>()
        .Add<ModelReportReader>()
        .Add<NetworkCommandHandler>()
        .Add<NodeLabelHandler>()
        .Add<NotificationCommandHandler>()
        .Add<OfferReporter>()
        .Add<PauseHandler>()
        .Add<PinHandler>()
        .Add<ProposalHandler>()
        .Add<ReplicationPlanHandler>()
        .Add<RestoreHandler>()
        .Add<ScrubStatusMapper>()
        .Add<StatusHandler>()
        .Add<StopSharingHandler>()
        .Add<StopSharingPreviewer>()
        .Add<SwarmStatusHandler>()
        .Add<TorrentLinkBuilder>()
        .Add<TrafficStatusMapper>()
        .Add<TransferLimitExplainer>()
        .Add<JobsHandler>()
        .Add<VerifyHandler>()
        .Add<WhatIfHandler>()
        .Add<SiteRequestValidator>()
        .Add<SiteModelWriter>()
        .Add<SiteWriter>()
        .Add<SitePublisher>()
        .AddSingleton<IDiagnosticSource>(provider => provider.GetRequiredService<SitePublisher>())
        .Add<ControlService>()
        .Add<TestRestoreRunner>()
        .Add<DashboardSignInEndpoint>()
        .Add<DashboardWriteAuthorizer>()
        .Add<DashboardAssets>()
        .Add<OverviewPage>()
        .Add<DashboardActions>()
        .Add<CommitFileVerificationCache>()
        .Add<ModelPage>()
        .Add<ModelDownloadEndpoint>()
        .Add<PinAndRemoveActions>()
        .Add<CataloguePage>()
        .Add<DownloadTimeEstimator>()
        .Add<MembersPage>()
        .Add<ProposalsPage>()
        .Add<RepositoryLookup>()
        .Add<AddModelPage>()
        .Add<FollowPage>()
        .Add<HistoryPage>()
        .Add<DonatableFolderFinder>()
        .Add<DonatePage>()
        .Add<LimitsPage>()
        .Add<RiskMetrics>()
        .Add<TrafficMetrics>()
        .Add<MetricsCollector>()
        .Add<DashboardRoutes>()
        .Add<DashboardCredentials>()
        .Add<DashboardSessions>()
        .Add<SignInThrottle>()
        .Add<LanAddressClassifier>()
        .Add<ExternalUrlFinder>()
        .Add<DashboardAuthenticator>()
        .AddSingleton<IRemoteSignIn, RemoteSignInEndpoint>();

    /// <summary>
    /// Registers a singleton, also as each of the API's extension points that it implements. HTTP middleware runs in
    /// the order of registration.
    /// </summary>
    private static IServiceCollection Add<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services)
        where T : class
    {
        foreach (var role in new[] { typeof(IControlHandler), typeof(IStatusSource), typeof(IHttpRouteProvider) })
            if (role.IsAssignableFrom(typeof(T)))
                services.AddSingleton(role, provider => provider.GetRequiredService<T>());
        return services.AddSingleton<T>();
    }
}
