using Google.Protobuf;
using Grpc.Core;
using WeightSwarm.V1;

namespace WeightSwarm.Tests.Cli;

/// <summary>A control service that returns prepared replies and records its requests.</summary>
internal sealed class FakeControl : Control.ControlBase
{
    public List<IMessage> Requests { get; } = [];

    /// <summary>The replies to every call. A unary call returns only the first.</summary>
    public Func<CancellationToken, IAsyncEnumerable<IMessage>> Answer { get; set; } = _ => Fail();

    /// <summary>
    /// The reply to <c>Preview</c>. It is separate because a command calls <c>Preview</c> before its main request.
    /// </summary>
    public Func<AddRequest, PreviewReply> Previewed { get; set; } = _ => new PreviewReply();

    public override Task<StatusReply> Status(StatusRequest request, ServerCallContext context) =>
        One<StatusReply>(request, context);

    public override Task<NetworkReply> CreateNetwork(CreateNetworkRequest request, ServerCallContext context) =>
        One<NetworkReply>(request, context);

    public override Task<NetworkReply> JoinNetwork(JoinNetworkRequest request, ServerCallContext context) =>
        One<NetworkReply>(request, context);

    public override Task<NetworkReply> ShowNetwork(ShowNetworkRequest request, ServerCallContext context) =>
        One<NetworkReply>(request, context);

    public override Task<NetworkReply> SetNetwork(SetNetworkRequest request, ServerCallContext context) =>
        One<NetworkReply>(request, context);

    public override Task<ModelCopiesReply> SetModelCopies(SetModelCopiesRequest request, ServerCallContext context) =>
        One<ModelCopiesReply>(request, context);

    public override Task<LeavePreview> PreviewLeave(PreviewLeaveRequest request, ServerCallContext context) =>
        One<LeavePreview>(request, context);

    public override Task<NetworkReply> LeaveNetwork(LeaveNetworkRequest request, ServerCallContext context) =>
        One<NetworkReply>(request, context);

    public override Task<OffersReply> OfferModels(OfferSelection request, ServerCallContext context) =>
        One<OffersReply>(request, context);

    public override Task<InviteReply> Invite(InviteRequest request, ServerCallContext context) =>
        One<InviteReply>(request, context);

    public override Task<DonationsReply> Donate(DonateRequest request, ServerCallContext context) =>
        One<DonationsReply>(request, context);

    public override Task<UnshareReply> Unshare(UnshareRequest request, ServerCallContext context) =>
        One<UnshareReply>(request, context);

    public override Task<DonationsReply> Donations(DonationsRequest request, ServerCallContext context) =>
        One<DonationsReply>(request, context);

    public override Task<DrainReply> Drain(DrainRequest request, ServerCallContext context) =>
        One<DrainReply>(request, context);

    public override Task Add(AddRequest request, IServerStreamWriter<AddEvent> stream, ServerCallContext context) =>
        All(request, stream, context);

    public override Task<PreviewReply> Preview(AddRequest request, ServerCallContext context)
    {
        Note(request);
        return Task.FromResult(Previewed(request));
    }

    public override Task<ListReply> List(ListRequest request, ServerCallContext context) =>
        One<ListReply>(request, context);

    public override Task<ShowReply> Show(ShowRequest request, ServerCallContext context) =>
        One<ShowReply>(request, context);

    public override Task<LocateReply> Locate(LocateRequest request, ServerCallContext context) =>
        One<LocateReply>(request, context);

    public override Task<HealthReply> Health(HealthRequest request, ServerCallContext context) =>
        One<HealthReply>(request, context);

    public override Task<PeersReply> Peers(PeersRequest request, ServerCallContext context) =>
        One<PeersReply>(request, context);

    public override Task<WhatIfReply> WhatIf(WhatIfRequest request, ServerCallContext context) =>
        One<WhatIfReply>(request, context);

    public override Task<DeclinedReply> Decline(DeclineRequest request, ServerCallContext context) =>
        One<DeclinedReply>(request, context);

    public override Task<DeclinedReply> Declined(DeclinedRequest request, ServerCallContext context) =>
        One<DeclinedReply>(request, context);

    public override Task<DeclinedReply> Accept(AcceptRequest request, ServerCallContext context) =>
        One<DeclinedReply>(request, context);

    public override Task<PlanReply> Plan(PlanRequest request, ServerCallContext context) =>
        One<PlanReply>(request, context);

    public override Task<WhyReply> Why(WhyRequest request, ServerCallContext context) =>
        One<WhyReply>(request, context);

    public override Task Restore(
        RestoreRequest request, IServerStreamWriter<RestoreEvent> stream, ServerCallContext context) =>
        All(request, stream, context);

    public override Task Verify(
        VerifyRequest request, IServerStreamWriter<VerifyEvent> stream, ServerCallContext context) =>
        All(request, stream, context);

    public override Task<PauseReply> Pause(PauseRequest request, ServerCallContext context) =>
        One<PauseReply>(request, context);

    public override Task<PauseReply> Resume(ResumeRequest request, ServerCallContext context) =>
        One<PauseReply>(request, context);

    public override Task<LimitsReply> ShowLimits(ShowLimitsRequest request, ServerCallContext context) =>
        One<LimitsReply>(request, context);

    public override Task<LimitsReply> SetLimits(SetLimitsRequest request, ServerCallContext context) =>
        One<LimitsReply>(request, context);

    public override Task<LimitsReply> ClearLimits(ClearLimitsRequest request, ServerCallContext context) =>
        One<LimitsReply>(request, context);

    public override Task<SettingsReply> ShowSettings(ShowSettingsRequest request, ServerCallContext context) =>
        One<SettingsReply>(request, context);

    public override Task<SettingsReply> ReloadSettings(ReloadSettingsRequest request, ServerCallContext context) =>
        One<SettingsReply>(request, context);

    public override Task<OpenWebReply> OpenWeb(OpenWebRequest request, ServerCallContext context) =>
        One<OpenWebReply>(request, context);

    public override Task<LabelsReply> ShowLabels(ShowLabelsRequest request, ServerCallContext context) =>
        One<LabelsReply>(request, context);

    public override Task<LabelsReply> SetLabels(SetLabelsRequest request, ServerCallContext context) =>
        One<LabelsReply>(request, context);

    public override Task<ProposalsReply> Proposals(ProposalsRequest request, ServerCallContext context) =>
        One<ProposalsReply>(request, context);

    public override Task<WithdrawReply> Withdraw(WithdrawRequest request, ServerCallContext context) =>
        One<WithdrawReply>(request, context);

    public override Task<CuratorsReply> ListCurators(ListCuratorsRequest request, ServerCallContext context) =>
        One<CuratorsReply>(request, context);

    public override Task<JobsReply> Jobs(JobsRequest request, ServerCallContext context) =>
        One<JobsReply>(request, context);

    public override Task<ReceiversReply> ShowReceivers(ShowReceiversRequest request, ServerCallContext context) =>
        One<ReceiversReply>(request, context);

    public override Task<ReceiversReply> AddReceiver(AddReceiverRequest request, ServerCallContext context) =>
        One<ReceiversReply>(request, context);

    public override Task<ReceiversReply> RemoveReceiver(RemoveReceiverRequest request, ServerCallContext context) =>
        One<ReceiversReply>(request, context);

    public override Task<ReceiversReply> TestReceivers(TestReceiversRequest request, ServerCallContext context) =>
        One<ReceiversReply>(request, context);

    private void Note(IMessage request)
    {
        lock (Requests) Requests.Add(request);
    }

    /// <summary>Returns the <c>Survey</c> status of each model.</summary>
    public Func<FoundModelInfo, StandingInfo> StandingOf { get; set; } = _ => new();

    public override Task<SurveyReply> Survey(SurveyRequest request, ServerCallContext context)
    {
        Note(request);
        return Task.FromResult(new SurveyReply { Models = { request.Models.Select(StandingOf) } });
    }

    public override Task Adopt(
        AdoptRequest request, IServerStreamWriter<AddEvent> stream, ServerCallContext context) =>
        All(request, stream, context);

    private async Task<T> One<T>(IMessage request, ServerCallContext context)
        where T : IMessage
    {
        Note(request);
        await foreach (var answer in Answer(context.CancellationToken)) return (T)answer;
        throw new InvalidOperationException("no reply was prepared");
    }

    private async Task All<T>(IMessage request, IServerStreamWriter<T> stream, ServerCallContext context)
        where T : IMessage
    {
        Note(request);
        await foreach (var answer in Answer(context.CancellationToken)) await stream.WriteAsync((T)answer);
    }

    private static IAsyncEnumerable<IMessage> Fail() => throw new InvalidOperationException("no reply was prepared");
}
