using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using WeightSwarm.Control.Adding;
using WeightSwarm.Control.Health;
using WeightSwarm.Control.Lookup;
using WeightSwarm.Control.Models;
using WeightSwarm.Control.Networks;
using WeightSwarm.Control.Overview;
using WeightSwarm.Control.Replies;
using WeightSwarm.Control.Restoring;
using WeightSwarm.Control.Server;
using WeightSwarm.Control.Settings;
using WeightSwarm.Control.Storage;
using WeightSwarm.Control.Traffic;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Control;

/// <summary>The one place that registers the services of this project.</summary>
public static class ControlServices
{
    /// <summary>Registers the control socket and its handlers, which fill in <c>status</c> in this order.</summary>
    public static IServiceCollection AddControl(this IServiceCollection services) => services
        .Add<AddHandler>()
        .Add<AddPreviewHandler>()
        .Add<AddReplyWriter>()
        .Add<AdoptLocalModelsHandler>()
        .Add<BandwidthLimitHandler>()
        .Add<OfferHandler>()
        .Add<CommitProofMapper>()
        .Add<ConfigCommandHandler>()
        .Add<SettingsReloader>()
        .Add<CatalogueSummaryHandler>()
        .Add<DeclineDonationHandler>()
        .Add<CuratorCommandHandler>()
        .Add<DaemonRuntimeInfo>()
        .Add<DonatedSpaceHandler>()
        .Add<DonationReporter>()
        .Add<DrainHandler>()
        .Add<FindabilityReporter>()
        .Add<FindModelHandler>()
        .Add<FollowHandler>()
        .Add<FormerCopyService>()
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
        .Add<WithdrawHandler>()
        .Add<ReplicationPlanHandler>()
        .Add<RestoreHandler>()
        .Add<ScrubStatusMapper>()
        .Add<StatusHandler>()
        .Add<UnshareHandler>()
        .Add<UnsharePreviewer>()
        .Add<SwarmStatusHandler>()
        .Add<InboundStatusSource>()
        .Add<LinkSourceFinder>()
        .Add<TrafficStatusMapper>()
        .Add<TransferLimitExplainer>()
        .Add<JobsHandler>()
        .Add<VerifyHandler>()
        .Add<WhatIfHandler>()
        .Add<ControlService>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<DonationConfigApplier>())
        .Add<HandoverDiagnostics>()
        .AddSingleton<IDiagnosticSource>(s => s.GetRequiredService<HandoverDiagnostics>())
        .AddHosted<ControlServer>(StartupOrder.Swarm)
        .AddHosted<ControlApiStartupGate>(StartupOrder.Commands)
        .AddHosted<DonationConfigApplier>(StartupOrder.Settings);

    private static IServiceCollection Add<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services)
        where T : class => services.AddWithRoles<T>(typeof(IControlHandler), typeof(IStatusSource));
}
