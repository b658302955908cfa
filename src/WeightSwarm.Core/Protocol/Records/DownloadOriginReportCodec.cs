using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Reads and writes reports on the state of a model's download origin (source URL). A report is never treated as
/// malformed, because older daemons forward such records unchecked and must not be penalised for it.
/// </summary>
internal static class DownloadOriginReportCodec
{
    public static V1.OriginReport Write(UpstreamCheckResult finding) => new()
    {
        State = (V1.OriginState)finding.State,
        Detail = finding.Detail,
        SinceMs = (ulong)finding.SinceMs,
        LookedMs = (ulong)finding.CheckedMs,
    };

    public static bool IsAboutModel(Record record) => record.Subject.Length == Hash256.Size;

    /// <summary>
    /// Reads a report on a model's download origin, capping its times at the record's issue time; null if this version
    /// cannot interpret it.
    /// </summary>
    public static UpstreamCheckResult? Read(Record record)
    {
        try
        {
            var body = record.GetBody(V1.OriginReport.Parser);
            if (body.State is < V1.OriginState.There or > V1.OriginState.Gone) return null;
            var checkedMs = Math.Min(body.LookedMs, (ulong)record.IssuedMs);
            return new UpstreamCheckResult(
                (DownloadOriginState)body.State, body.Detail, (long)Math.Min(body.SinceMs, checkedMs), (long)checkedMs);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return null;
        }
    }
}
