using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Reads and writes reports on whether a model is still at its download origin. An invalid report is ignored rather
/// than rejected: older daemons forward reports unchecked, and a rejection would penalise them.
/// </summary>
internal static class OriginAvailabilityCodec
{
    public static V1.OriginReport Write(OriginCheckResult finding) => new()
    {
        State = (V1.OriginState)finding.State,
        Detail = finding.Detail,
        SinceMs = (ulong)finding.SinceMs,
        LookedMs = (ulong)finding.CheckedMs,
    };

    public static bool IsAboutModel(Record record) => record.Subject.Length == Hash256.Size;

    /// <summary>
    /// Reads a report, capping its times at the issue time; null if this version cannot interpret it.
    /// </summary>
    public static OriginCheckResult? Read(Record record)
    {
        try
        {
            var body = record.GetBody(V1.OriginReport.Parser);
            if (body.State is < V1.OriginState.There or > V1.OriginState.Gone) return null;
            var checkedMs = Math.Min(body.LookedMs, (ulong)record.IssuedMs);
            return new OriginCheckResult(
                (OriginStatus)body.State, body.Detail, (long)Math.Min(body.SinceMs, checkedMs), (long)checkedMs);
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return null;
        }
    }
}
