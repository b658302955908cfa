using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Control.Server;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard;
using WeightSwarm.Web.Dashboard.Adding;
using WeightSwarm.Web.Dashboard.Donating;
using WeightSwarm.Web.Dashboard.Limits;
using WeightSwarm.Web.Dashboard.Listing;
using WeightSwarm.Web.Dashboard.Members;
using WeightSwarm.Web.Dashboard.Models;
using WeightSwarm.Web.Dashboard.Networks;
using WeightSwarm.Web.Dashboard.Remedies;
using WeightSwarm.Web.Http;
using WeightSwarm.Web.Publishing;

namespace WeightSwarm.Web;

/// <summary>The one place that registers the services of this project.</summary>
public static class WebServices
{
    /// <summary>Registers the HTTP servers, the dashboard and the site. Middleware runs in this order.</summary>
    public static IServiceCollection AddWeb(this IServiceCollection services) => services
        .Add<DashboardCommandHandler>()
        .Add<SiteRequestValidator>()
        .Add<ModelCardStore>()
        .Add<SiteModelWriter>()
        .Add<GatewayChecker>()
        .Add<VisitorReachCheck>()
        .Add<SiteWriter>()
        .Add<SitePublisher>()
        .AddSingleton<IDiagnosticSource>(provider => provider.GetRequiredService<SitePublisher>())
        .Add<TestRestoreRunner>()
        .Add<DashboardSignInEndpoint>()
        .Add<DashboardWriteAuthorizer>()
        .Add<NotFoundPage>()
        .Add<FormReplyStore>()
        .Add<DashboardAssets>()
        .Add<OverviewPage>()
        .Add<DashboardActions>()
        .Add<CurrentRemedies>()
        .Add<VerificationRunner>()
        .Add<RemedyActions>()
        .Add<SiteActions>()
        .Add<NetworkPage>()
        .Add<MembershipActions>()
        .Add<OfferActions>()
        .Add<CopyRuleActions>()
        .Add<CommitFileVerificationCache>()
        .Add<ModelPage>()
        .Add<ModelDownloadEndpoint>()
        .Add<PinAndUnshareActions>()
        .Add<WithdrawalActions>()
        .Add<CataloguePage>()
        .Add<MembersPage>()
        .Add<MemberActions>()
        .Add<CuratorActions>()
        .Add<ProposalsPage>()
        .Add<RepositoryLookup>()
        .Add<AddModelPage>()
        .Add<AddRemedyPage>()
        .Add<FollowPage>()
        .Add<HistoryPage>()
        .Add<DonatableFolderFinder>()
        .Add<DonatePage>()
        .Add<FormerCopyActions>()
        .Add<HandoverActions>()
        .Add<LimitsPage>()
        .Add<SettingsPage>()
        .Add<PasswordPage>()
        .Add<FirstPasswordEndpoint>()
        .Add<RiskMetrics>()
        .Add<TrafficMetrics>()
        .Add<MetricsCollector>()
        .Add<DashboardRoutes>()
        .Add<DashboardCredentials>()
        .Add<DashboardSessions>()
        .Add<SignInThrottle>()
        .Add<PasswordChecker>()
        .Add<LanAddressClassifier>()
        .Add<ExternalUrlFinder>()
        .Add<DashboardAuthenticator>()
        .AddSingleton<ILocalUserGuard, LocalUserGuard>()
        .AddSingleton<IRemoteSignIn, RemoteSignInEndpoint>()
        .Add<HttpServerProblems>()
        .AddSingleton<IDiagnosticSource>(provider => provider.GetRequiredService<HttpServerProblems>())
        .AddSingleton<ISettingsListener>(provider => provider.GetRequiredService<HttpServerRetryLoop>())
        .AddHosted<LoopbackHttpServer>(StartupOrder.Monitoring)
        .AddHosted<LanHttpServer>(StartupOrder.Monitoring)
        .AddHosted<GatewayHttpServer>(StartupOrder.Monitoring)
        .AddSingleton<IStatusSource>(provider => provider.GetRequiredService<GatewayHttpServer>())
        .AddHosted<RemoteDashboardServer>(StartupOrder.Monitoring)
        .AddHosted<HttpServerRetryLoop>(StartupOrder.Monitoring)
        .AddHosted<SitePublisher>(StartupOrder.Commands);

    private static IServiceCollection Add<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services)
        where T : class => services.AddWithRoles<T>(typeof(IControlHandler), typeof(IHttpRouteProvider));
}
