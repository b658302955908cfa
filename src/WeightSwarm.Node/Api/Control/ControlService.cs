using Grpc.Core;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Control;

/// <summary>The gRPC service on the control socket. Forwards each call to the handler for its command group.</summary>
internal sealed class ControlService(
    StatusHandler status, NetworkCommandHandler network, DonatedSpaceHandler donations, ModelCommandHandler models,
    ModelDownloadHandler downloads, RestoreHandler restoring, VerifyHandler verifying, ModelHealthHandler health,
    ReplicationPlanHandler planning, CuratorCommandHandler curation, ModelDeclineRuleHandler declining,
    StopSharingHandler unsharing, PinHandler pins, BandwidthLimitHandler limits, ConfigCommandHandler settings,
    NodeLabelHandler labels, AdoptLocalModelsHandler adopting, PauseHandler pausing, DashboardCommandHandler web,
    NotificationCommandHandler notifying, FindModelHandler finding, LocateModelFilesHandler locating,
    LeaveNetworkHandler leaving, CopyCountAcknowledgement copyCount, CatalogueSubmissionHandler offers)
    : V1.Control.ControlBase
{
    public override Task<StatusReply> Status(StatusRequest request, ServerCallContext context) =>
        status.StatusAsync(context.CancellationToken);

    public override Task<PingReply> Ping(PingRequest request, ServerCallContext context) =>
        status.PingAsync(context.CancellationToken);

    public override Task<PeersReply> Peers(PeersRequest request, ServerCallContext context) =>
        status.PeersAsync(context.CancellationToken);

    public override Task<NetworkReply> CreateNetwork(CreateNetworkRequest request, ServerCallContext context) =>
        network.CreateNetworkAsync(request, context.CancellationToken);

    public override Task<NetworkReply> JoinNetwork(JoinNetworkRequest request, ServerCallContext context) =>
        network.JoinNetworkAsync(request, context.CancellationToken);

    public override Task<NetworkReply> ShowNetwork(ShowNetworkRequest request, ServerCallContext context) =>
        network.ShowNetworkAsync(context.CancellationToken);

    public override Task<NetworkReply> SetNetwork(SetNetworkRequest request, ServerCallContext context) =>
        network.SetNetworkAsync(request, context.CancellationToken);

    public override Task<ModelCopiesReply> SetModelCopies(SetModelCopiesRequest request, ServerCallContext context) =>
        network.SetModelCopiesAsync(request, context.CancellationToken);

    public override Task<LeavePreview> PreviewLeave(PreviewLeaveRequest request, ServerCallContext context) =>
        leaving.PreviewAsync(context.CancellationToken);

    public override Task<NetworkReply> LeaveNetwork(LeaveNetworkRequest request, ServerCallContext context) =>
        leaving.LeaveAsync(context.CancellationToken);

    public override Task<OffersReply> OfferModels(OfferSelection request, ServerCallContext context) =>
        offers.OfferAsync(request, context.CancellationToken);

    public override async Task<SingleCopyReply> AcknowledgeSingleCopy(
        SingleCopyRequest request, ServerCallContext context)
    {
        if (request is { Acknowledged: true, FewCopies: true })
            await copyCount.AcknowledgeFewCopiesAsync(context.CancellationToken);
        else if (request.Acknowledged) await copyCount.AcknowledgeSingleCopyAsync(context.CancellationToken);
        else if (request.FewCopies) copyCount.WithdrawFewCopies();
        else copyCount.WithdrawSingleCopy();
        return new SingleCopyReply { Acknowledged = request.Acknowledged, FewCopies = request.FewCopies };
    }

    public override Task<InviteReply> Invite(InviteRequest request, ServerCallContext context) =>
        network.InviteAsync(context.CancellationToken);

    public override Task<DonationsReply> Donate(DonateRequest request, ServerCallContext context) =>
        donations.DonateAsync(request, context.CancellationToken);

    public override Task<DonationsReply> Donations(DonationsRequest request, ServerCallContext context) =>
        donations.GetDonationsAsync(context.CancellationToken);

    public override Task<DrainReply> Drain(DrainRequest request, ServerCallContext context) =>
        donations.DrainAsync(request, context.CancellationToken);

    public override Task<UnshareReply> Unshare(UnshareRequest request, ServerCallContext context) =>
        unsharing.UnshareAsync(request, context.CancellationToken);

    public override Task<PinsReply> Pin(PinRequest request, ServerCallContext context) =>
        pins.PinAsync(request, context.CancellationToken);

    public override Task<PinsReply> Unpin(PinRequest request, ServerCallContext context) =>
        pins.UnpinAsync(request, context.CancellationToken);

    public override Task Add(
        AddRequest request, IServerStreamWriter<AddEvent> responseStream, ServerCallContext context) =>
        request is { FromHub: null, FromTorrent: null }
            ? models.AddAsync(request, GetCaller(context), responseStream, context.CancellationToken)
            : downloads.AddAsync(request, responseStream, context.CancellationToken);

    public override Task<PreviewReply> Preview(AddRequest request, ServerCallContext context) =>
        request is { FromHub: null, FromTorrent: null }
            ? models.PreviewAsync(request, GetCaller(context), context.CancellationToken)
            : downloads.PreviewAsync(request, context.CancellationToken);

    public override Task<SurveyReply> Survey(SurveyRequest request, ServerCallContext context) =>
        adopting.SurveyAsync(request, context.CancellationToken);

    public override Task Adopt(
        AdoptRequest request, IServerStreamWriter<AddEvent> responseStream, ServerCallContext context) =>
        adopting.AdoptAsync(request, GetCaller(context), responseStream, context.CancellationToken);

    public override Task<JobsReply> Jobs(JobsRequest request, ServerCallContext context) =>
        Task.FromResult(downloads.List());

    public override Task<JobsReply> CancelJob(CancelJobRequest request, ServerCallContext context) =>
        downloads.CancelAsync(request);

    public override Task<ListReply> List(ListRequest request, ServerCallContext context) =>
        models.ListAsync(context.CancellationToken);

    public override Task<FindReply> Find(FindRequest request, ServerCallContext context) =>
        finding.FindAsync(request, context.CancellationToken);

    public override Task<LocateReply> Locate(LocateRequest request, ServerCallContext context) =>
        locating.LocateAsync(request, context.CancellationToken);

    public override Task<ShowReply> Show(ShowRequest request, ServerCallContext context) =>
        models.ShowAsync(request, context.CancellationToken);

    public override Task Restore(
        RestoreRequest request, IServerStreamWriter<RestoreEvent> responseStream, ServerCallContext context) =>
        restoring.RestoreAsync(request, responseStream, context.CancellationToken);

    public override Task Transfer(
        IAsyncStreamReader<TransferRequest> requestStream, IServerStreamWriter<TransferEvent> responseStream,
        ServerCallContext context) =>
        restoring.TransferAsync(requestStream, responseStream, context.CancellationToken);

    public override Task Verify(
        VerifyRequest request, IServerStreamWriter<VerifyEvent> responseStream, ServerCallContext context) =>
        verifying.VerifyAsync(request, responseStream, context.CancellationToken);

    public override Task<HealthReply> Health(HealthRequest request, ServerCallContext context) =>
        health.ReadAsync(request, context.CancellationToken);

    public override Task<PlanReply> Plan(PlanRequest request, ServerCallContext context) =>
        planning.PlanAsync(context.CancellationToken);

    public override Task<WhyReply> Why(WhyRequest request, ServerCallContext context) =>
        planning.WhyAsync(request, context.CancellationToken);

    public override Task<WhatIfReply> WhatIf(WhatIfRequest request, ServerCallContext context) =>
        planning.WhatIfAsync(request, context.CancellationToken);

    public override Task<CuratorsReply> ListCurators(ListCuratorsRequest request, ServerCallContext context) =>
        curation.ListCuratorsAsync(context.CancellationToken);

    public override Task<CuratorsReply> AddCurator(AddCuratorRequest request, ServerCallContext context) =>
        curation.AddCuratorAsync(request, context.CancellationToken);

    public override Task<CuratorsReply> RemoveCurator(RemoveCuratorRequest request, ServerCallContext context) =>
        curation.RemoveCuratorAsync(request, context.CancellationToken);

    public override Task<ProposalsReply> Proposals(ProposalsRequest request, ServerCallContext context) =>
        curation.ListProposalsAsync(context.CancellationToken);

    public override Task<ProposalsReply> AcceptProposal(AcceptProposalRequest request, ServerCallContext context) =>
        curation.AcceptProposalAsync(request, context.CancellationToken);

    public override Task<ProposalsReply> RefuseProposal(RefuseProposalRequest request, ServerCallContext context) =>
        curation.RefuseProposalAsync(request, context.CancellationToken);

    public override Task<WithdrawReply> Withdraw(WithdrawRequest request, ServerCallContext context) =>
        curation.WithdrawAsync(request, context.CancellationToken);

    public override Task<DeclinedReply> Decline(DeclineRequest request, ServerCallContext context) =>
        declining.DeclineAsync(request, context.CancellationToken);

    public override Task<DeclinedReply> Declined(DeclinedRequest request, ServerCallContext context) =>
        declining.ListDeclinedAsync(context.CancellationToken);

    public override Task<DeclinedReply> Accept(AcceptRequest request, ServerCallContext context) =>
        declining.AcceptAsync(request, context.CancellationToken);

    public override Task<LimitsReply> ShowLimits(ShowLimitsRequest request, ServerCallContext context) =>
        limits.ShowLimitsAsync(context.CancellationToken);

    public override Task<LimitsReply> SetLimits(SetLimitsRequest request, ServerCallContext context) =>
        limits.SetLimitsAsync(request, context.CancellationToken);

    public override Task<LimitsReply> ClearLimits(ClearLimitsRequest request, ServerCallContext context) =>
        limits.ClearLimitsAsync(request, context.CancellationToken);

    public override Task<SettingsReply> ShowSettings(ShowSettingsRequest request, ServerCallContext context) =>
        Task.FromResult(settings.Show());

    public override Task<SettingsReply> ReloadSettings(ReloadSettingsRequest request, ServerCallContext context) =>
        settings.ReloadAsync(context.CancellationToken);

    public override Task<PauseReply> Pause(PauseRequest request, ServerCallContext context) =>
        pausing.PauseAsync(request, context.CancellationToken);

    public override Task<PauseReply> Resume(ResumeRequest request, ServerCallContext context) =>
        pausing.ResumeAsync(context.CancellationToken);

    public override Task<ReceiversReply> ShowReceivers(ShowReceiversRequest request, ServerCallContext context) =>
        Task.FromResult(notifying.Show());

    public override Task<ReceiversReply> AddReceiver(AddReceiverRequest request, ServerCallContext context) =>
        Task.FromResult(notifying.Add(request, CallingUnixUserResolver.FromContext(context)?.Id));

    public override Task<ReceiversReply> RemoveReceiver(RemoveReceiverRequest request, ServerCallContext context) =>
        Task.FromResult(notifying.Remove(request));

    public override Task<ReceiversReply> TestReceivers(TestReceiversRequest request, ServerCallContext context) =>
        notifying.TestAsync(request, context.CancellationToken);

    public override Task<OpenWebReply> OpenWeb(OpenWebRequest request, ServerCallContext context) =>
        web.OpenAsync(request);

    public override Task<DashboardReply> ShowDashboard(ShowDashboardRequest request, ServerCallContext context) =>
        web.ShowAsync(request, context.CancellationToken);

    public override Task<DashboardReply> SetDashboardPassword(
        SetDashboardPasswordRequest request, ServerCallContext context) => web.SetPasswordAsync(request);

    public override Task<DashboardReply> SetMetricsToken(SetMetricsTokenRequest request, ServerCallContext context) =>
        web.SetTokenAsync(request);

    public override Task<LabelsReply> ShowLabels(ShowLabelsRequest request, ServerCallContext context) =>
        labels.ShowLabelsAsync(context.CancellationToken);

    public override Task<LabelsReply> SetLabels(SetLabelsRequest request, ServerCallContext context) =>
        labels.SetLabelsAsync(request, context.CancellationToken);

    private static UnixUser GetCaller(ServerCallContext context) =>
        CallingUnixUserResolver.FromContext(context) ?? UnixUser.Nobody;
}
