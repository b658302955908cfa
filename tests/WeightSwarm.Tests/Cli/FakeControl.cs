using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli;

/// <summary>A control service that returns prepared replies and records its requests.</summary>
internal sealed class FakeControl : V1.Control.ControlBase
{
    public List<IMessage> Requests { get; } = [];

    /// <summary>The replies to every call. A unary call returns only the first.</summary>
    public Func<CancellationToken, IAsyncEnumerable<IMessage>> Replies { get; set; } = _ => Fail();

    /// <summary>
    /// The reply to <c>Preview</c>. It is separate because a command calls <c>Preview</c> before its main request.
    /// </summary>
    public Func<AddRequest, PreviewReply> OnPreview { get; set; } = _ => new PreviewReply();

    /// <summary>The result of each <c>Add</c>; null to send <see cref="Replies"/>.</summary>
    public Func<AddRequest, AddResult>? OnAdd { get; set; }

    /// <summary>The reply to <c>CheckAdd</c>.</summary>
    public Func<CheckAddReply> OnCheckAdd { get; set; } = () => new() { IsNew = false };

    /// <summary>The daemon's version; null for one before 0.8, which lacks the call.</summary>
    public string? Version { get; set; } = DaemonVersion.Text;

    public override Task<ShowVersionReply> ShowVersion(ShowVersionRequest request, ServerCallContext context) =>
        Version is null ? base.ShowVersion(request, context)
            : Task.FromResult(new ShowVersionReply { Version = Version });

    public override Task<CheckAddReply> CheckAdd(CheckAddRequest request, ServerCallContext context) =>
        Task.FromResult(OnCheckAdd());

    public override Task<StatusReply> Status(StatusRequest request, ServerCallContext context) =>
        ReplyOnceAsync<StatusReply>(request, context);

    public override Task<NetworkReply> CreateNetwork(CreateNetworkRequest request, ServerCallContext context) =>
        ReplyOnceAsync<NetworkReply>(request, context);

    public override Task<NetworkReply> JoinNetwork(JoinNetworkRequest request, ServerCallContext context) =>
        ReplyOnceAsync<NetworkReply>(request, context);

    public override Task<NetworkReply> ShowNetwork(ShowNetworkRequest request, ServerCallContext context) =>
        ReplyOnceAsync<NetworkReply>(request, context);

    public override Task<NetworkReply> SetNetwork(SetNetworkRequest request, ServerCallContext context) =>
        ReplyOnceAsync<NetworkReply>(request, context);

    public override Task<ModelCopiesReply> SetModelCopies(SetModelCopiesRequest request, ServerCallContext context) =>
        ReplyOnceAsync<ModelCopiesReply>(request, context);

    public override Task<LeavePreview> PreviewLeave(PreviewLeaveRequest request, ServerCallContext context) =>
        ReplyOnceAsync<LeavePreview>(request, context);

    public override Task<NetworkReply> LeaveNetwork(LeaveNetworkRequest request, ServerCallContext context) =>
        ReplyOnceAsync<NetworkReply>(request, context);

    public override Task<OffersReply> OfferModels(OfferSelection request, ServerCallContext context) =>
        ReplyOnceAsync<OffersReply>(request, context);

    public override Task<SingleCopyReply> AcknowledgeSingleCopy(SingleCopyRequest request, ServerCallContext context) =>
        ReplyOnceAsync<SingleCopyReply>(request, context);

    public override Task<InviteReply> Invite(InviteRequest request, ServerCallContext context) =>
        ReplyOnceAsync<InviteReply>(request, context);

    public override Task<DonationsReply> Donate(DonateRequest request, ServerCallContext context) =>
        ReplyOnceAsync<DonationsReply>(request, context);

    public override Task<UnshareReply> Unshare(UnshareRequest request, ServerCallContext context) =>
        ReplyOnceAsync<UnshareReply>(request, context);

    public override Task<DonationsReply> Donations(DonationsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<DonationsReply>(request, context);

    public override Task<DrainReply> Drain(DrainRequest request, ServerCallContext context) =>
        ReplyOnceAsync<DrainReply>(request, context);

    public override Task<LeaveOneCopyReply> LeaveOneCopy(LeaveOneCopyRequest request, ServerCallContext context)
    {
        RecordRequest(request);
        return Task.FromResult(new LeaveOneCopyReply());
    }

    public override Task Add(AddRequest request, IServerStreamWriter<AddEvent> stream, ServerCallContext context) =>
        OnAdd is null ? StreamRepliesAsync(request, stream, context)
            : stream.WriteAsync(new AddEvent { Result = OnAdd(request) }, context.CancellationToken);

    public override Task<PreviewReply> Preview(AddRequest request, ServerCallContext context)
    {
        RecordRequest(request);
        return Task.FromResult(OnPreview(request));
    }

    public override Task<ListReply> List(ListRequest request, ServerCallContext context) =>
        ReplyOnceAsync<ListReply>(request, context);

    public override Task<ShowReply> Show(ShowRequest request, ServerCallContext context) =>
        ReplyOnceAsync<ShowReply>(request, context);

    public override Task<LocateReply> Locate(LocateRequest request, ServerCallContext context) =>
        ReplyOnceAsync<LocateReply>(request, context);

    public override Task<HealthReply> Health(HealthRequest request, ServerCallContext context) =>
        ReplyOnceAsync<HealthReply>(request, context);

    public override Task<PeersReply> Peers(PeersRequest request, ServerCallContext context) =>
        ReplyOnceAsync<PeersReply>(request, context);

    public override Task<WhatIfReply> WhatIf(WhatIfRequest request, ServerCallContext context) =>
        ReplyOnceAsync<WhatIfReply>(request, context);

    public override Task<DeclinedReply> Decline(DeclineRequest request, ServerCallContext context) =>
        ReplyOnceAsync<DeclinedReply>(request, context);

    public override Task<DeclinedReply> Declined(DeclinedRequest request, ServerCallContext context) =>
        ReplyOnceAsync<DeclinedReply>(request, context);

    public override Task<DeclinedReply> Accept(AcceptRequest request, ServerCallContext context) =>
        ReplyOnceAsync<DeclinedReply>(request, context);

    public override Task<PlanReply> Plan(PlanRequest request, ServerCallContext context) =>
        ReplyOnceAsync<PlanReply>(request, context);

    public override Task<WhyReply> Why(WhyRequest request, ServerCallContext context) =>
        ReplyOnceAsync<WhyReply>(request, context);

    public override Task Restore(
        RestoreRequest request, IServerStreamWriter<RestoreEvent> stream, ServerCallContext context) =>
        StreamRepliesAsync(request, stream, context);

    public override Task Verify(
        VerifyRequest request, IServerStreamWriter<VerifyEvent> stream, ServerCallContext context) =>
        StreamRepliesAsync(request, stream, context);

    public override Task<PauseReply> Pause(PauseRequest request, ServerCallContext context) =>
        ReplyOnceAsync<PauseReply>(request, context);

    public override Task<PauseReply> Resume(ResumeRequest request, ServerCallContext context) =>
        ReplyOnceAsync<PauseReply>(request, context);

    public override Task<LimitsReply> ShowLimits(ShowLimitsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<LimitsReply>(request, context);

    public override Task<LimitsReply> SetLimits(SetLimitsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<LimitsReply>(request, context);

    public override Task<LimitsReply> ClearLimits(ClearLimitsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<LimitsReply>(request, context);

    public override Task<DashboardReply> ShowDashboard(ShowDashboardRequest request, ServerCallContext context) =>
        Task.FromResult(new DashboardReply());

    public override Task<CatalogueSummary> SummariseCatalogue(
        SummariseCatalogueRequest request, ServerCallContext context) =>
        Task.FromResult(new CatalogueSummary { Network = new NetworkInfo() });

    public override Task<DeclineDonationReply> DeclineDonation(
        DeclineDonationRequest request, ServerCallContext context) => Task.FromResult(new DeclineDonationReply());

    public override Task<SettingsReply> ShowSettings(ShowSettingsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<SettingsReply>(request, context);

    public override Task<SettingsReply> ReloadSettings(ReloadSettingsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<SettingsReply>(request, context);

    public override Task<OpenWebReply> OpenWeb(OpenWebRequest request, ServerCallContext context) =>
        ReplyOnceAsync<OpenWebReply>(request, context);

    public override Task<LabelsReply> ShowLabels(ShowLabelsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<LabelsReply>(request, context);

    public override Task<LabelsReply> SetLabels(SetLabelsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<LabelsReply>(request, context);

    public override Task<ProposalsReply> Proposals(ProposalsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<ProposalsReply>(request, context);

    public override Task<WithdrawReply> Withdraw(WithdrawRequest request, ServerCallContext context) =>
        ReplyOnceAsync<WithdrawReply>(request, context);

    public override Task<CuratorsReply> ListCurators(ListCuratorsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<CuratorsReply>(request, context);

    public override Task<HistoryReply> History(HistoryRequest request, ServerCallContext context) =>
        ReplyOnceAsync<HistoryReply>(request, context);

    public override Task<JobsReply> Jobs(JobsRequest request, ServerCallContext context) =>
        ReplyOnceAsync<JobsReply>(request, context);

    public override Task<ReceiversReply> ShowReceivers(ShowReceiversRequest request, ServerCallContext context) =>
        ReplyOnceAsync<ReceiversReply>(request, context);

    public override Task<ReceiversReply> AddReceiver(AddReceiverRequest request, ServerCallContext context) =>
        ReplyOnceAsync<ReceiversReply>(request, context);

    public override Task<ReceiversReply> RemoveReceiver(RemoveReceiverRequest request, ServerCallContext context) =>
        ReplyOnceAsync<ReceiversReply>(request, context);

    public override Task<ReceiversReply> TestReceivers(TestReceiversRequest request, ServerCallContext context) =>
        ReplyOnceAsync<ReceiversReply>(request, context);

    private void RecordRequest(IMessage request)
    {
        // The CLI polls the jobs whenever a preview takes over a second, so recording that would depend on the load.
        if (request is JobsRequest) return;
        lock (Requests) Requests.Add(request);
    }

    /// <summary>Returns the <c>Survey</c> status of each model.</summary>
    public Func<FoundModelInfo, StandingInfo> GetStatus { get; set; } = _ => new();

    public override Task<SurveyReply> Survey(SurveyRequest request, ServerCallContext context)
    {
        RecordRequest(request);
        return Task.FromResult(new SurveyReply { Models = { request.Models.Select(GetStatus) } });
    }

    public override Task Adopt(
        AdoptRequest request, IServerStreamWriter<AddEvent> stream, ServerCallContext context) =>
        StreamRepliesAsync(request, stream, context);

    private async Task<T> ReplyOnceAsync<T>(IMessage request, ServerCallContext context)
        where T : IMessage
    {
        RecordRequest(request);
        await foreach (var reply in Replies(context.CancellationToken)) return (T)reply;
        throw new InvalidOperationException("no reply was prepared");
    }

    private async Task StreamRepliesAsync<T>(IMessage request, IServerStreamWriter<T> stream, ServerCallContext context)
        where T : IMessage
    {
        RecordRequest(request);
        await foreach (var reply in Replies(context.CancellationToken)) await stream.WriteAsync((T)reply);
    }

    private static IAsyncEnumerable<IMessage> Fail() => throw new InvalidOperationException("no reply was prepared");
}
