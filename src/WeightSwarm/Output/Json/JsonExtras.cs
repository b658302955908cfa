using Google.Protobuf;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output.Json;

/// <summary>Computes the JSON keys that are derived from a message's fields; see output_extras.proto.</summary>
internal static class JsonExtras
{
    /// <summary>
    /// Returns the extra keys for a serialised message, or null if its type has none. <paramref name="parsed"/> is the
    /// same message, if the caller has it, which spares parsing a long one again.
    /// </summary>
    public static IMessage? Compute(string type, ReadOnlySpan<byte> message, IMessage? parsed = null) => type switch
    {
        nameof(DashboardReply) => Compute(DashboardReply.Parser.ParseFrom(message)),
        nameof(DrillInfo) => Compute(DrillInfo.Parser.ParseFrom(message)),
        nameof(HealthReply) => Compute(parsed as HealthReply ?? HealthReply.Parser.ParseFrom(message)),
        nameof(LimitRuleInfo) => Compute(LimitRuleInfo.Parser.ParseFrom(message)),
        nameof(ModelHealth) => Compute(ModelHealth.Parser.ParseFrom(message)),
        nameof(ModelInfo) => Compute(ModelInfo.Parser.ParseFrom(message).Missing),
        nameof(PingReply) => new PingReplyExtras { Responding = true },
        nameof(PlanLine) => Compute(PlanLine.Parser.ParseFrom(message)),
        nameof(PreviewInfo) => Compute(PreviewInfo.Parser.ParseFrom(message)),
        nameof(ReceiverInfo) => Compute(ReceiverInfo.Parser.ParseFrom(message)),
        nameof(ShowReply) => Compute(ShowReply.Parser.ParseFrom(message)),
        nameof(SingleCopyReply) => Compute(SingleCopyReply.Parser.ParseFrom(message)),
        nameof(StatusReply) => Compute(parsed as StatusReply ?? StatusReply.Parser.ParseFrom(message)),
        nameof(VerifiedModel) => Compute(VerifiedModel.Parser.ParseFrom(message)),
        nameof(VerifyResult) => Compute(VerifyResult.Parser.ParseFrom(message)),
        nameof(WhySlice) => Compute(WhySlice.Parser.ParseFrom(message)),
        _ => null,
    };

    private static DashboardReplyExtras Compute(DashboardReply reply) =>
        new() { LocalUrl = RemoteAccessReport.GetLocalUrl(reply.Port) };

    private static DrillInfoExtras Compute(DrillInfo drill) => new() { Seconds = drill.Milliseconds / 1000.0 };

    private static HealthReplyExtras Compute(HealthReply reply)
    {
        var counts = reply.Models.CountBy(model => model.Risk).ToDictionary();
        return new HealthReplyExtras
        {
            Safe = Count(ModelLossRisk.Safe),
            Thin = Count(ModelLossRisk.Thin),
            Endangered = Count(ModelLossRisk.Endangered),
            Critical = Count(ModelLossRisk.Critical),
            Lost = Count(ModelLossRisk.Lost),
            Checking = Count(ModelLossRisk.Checking),
            Arriving = Count(ModelLossRisk.Arriving),
            Unreachable = Count(ModelLossRisk.Unreachable),
        };

        int Count(ModelLossRisk risk) => counts.GetValueOrDefault(risk.ToName());
    }

    private static LimitRuleInfoExtras Compute(LimitRuleInfo rule) =>
        new() { From = DisplayFormatter.FormatSource(rule.IsConfigured) };

    private static ModelHealthExtras Compute(ModelHealth model) =>
        new() { Claimed = CountUnverified(model.Counted, model.Verified), Files = Compute(model.Missing) };

    private static ModelInfoExtras Compute(MissingFiles? missing) =>
        missing is null ? new() : new() { Incomplete = true, Missing = { missing.Paths } };

    private static PlanLineExtras Compute(PlanLine line) => line.DueInMs < 0 ? new() : new() { DueInMs = line.DueInMs };

    private static PreviewInfoExtras Compute(PreviewInfo model) => new() { Problem = model.Problem?.Message ?? "" };

    private static ReceiverInfoExtras Compute(ReceiverInfo receiver) => new()
    {
        Gets = receiver.ForLife ? "signs-of-life" : "troubles",
        From = DisplayFormatter.FormatSource(receiver.IsConfigured),
    };

    private static ShowReplyExtras Compute(ShowReply reply) =>
        reply.Read is { } read ? new() { LastReadAt = read.ReadMs, SlicesDoubted = read.SlicesDoubted } : new();

    private static SingleCopyReplyExtras Compute(SingleCopyReply reply) =>
        reply.FewCopies ? new() { FewCopies = reply.Acknowledged } : new() { SingleCopy = reply.Acknowledged };

    private static StatusReplyExtras Compute(StatusReply reply) => new()
    {
        UnreachableHolders = { reply.Reach?.UnreachableHolders ?? [] },
        OldestReadAt = reply.Reads.Where(read => read.ReadMs > 0).MinBy(read => read.ReadMs)?.ReadMs ?? 0,
        Relay = reply.Traffic?.Relay,
    };

    private static VerifiedModelExtras Compute(VerifiedModel result) =>
        new() { Name = result.Model.Name, Revision = result.Model.Revision, InfoHashV2 = result.Model.InfoHashV2 };

    private static VerifyResultExtras Compute(VerifyResult result) => new()
    {
        Models = result.Models.DistinctBy(model => model.Model.InfoHashV2).Count(),
        Bytes = (ulong)result.Models.Sum(model => (decimal)model.Bytes),
        BadPieces = result.Models.Sum(model => model.Bad.Count),
        BadBytes = (ulong)result.Models.SelectMany(model => model.Bad).Sum(bad => (decimal)bad.Bytes),
    };

    private static WhySliceExtras Compute(WhySlice slice) =>
        new() { Claimed = CountUnverified(slice.Durable, slice.Verified) };

    private static uint CountUnverified(uint counted, uint verified) => counted - Math.Min(counted, verified);
}
