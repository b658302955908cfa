using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// The bodies of origin reports. None is malformed: daemons that do not know the kind pass every one on, and must not
/// be blamed for it.
/// </summary>
internal static class OriginReports
{
    /// <summary>The body for a finding.</summary>
    public static V1.OriginReport Write(OriginFinding finding) => new()
    {
        State = (V1.OriginState)finding.State,
        Detail = finding.Detail,
        SinceMs = (ulong)finding.SinceMs,
        LookedMs = (ulong)finding.LookedMs,
    };

    /// <summary>Whether the record's subject is a model id.</summary>
    public static bool IsAboutModel(Record record) => record.Subject.Length == Hash256.Size;

    /// <summary>What a report says, with no time after its own; null where this version cannot read it.</summary>
    public static OriginFinding? Read(Record record)
    {
        try
        {
            var body = record.Parsed(V1.OriginReport.Parser);
            if (body.State is < V1.OriginState.There or > V1.OriginState.Gone) return null;
            var looked = Math.Min(body.LookedMs, (ulong)record.IssuedMs);
            return new OriginFinding(
                (OriginState)body.State, body.Detail, (long)Math.Min(body.SinceMs, looked), (long)looked);
        }
        catch (Exception e) when (ProtobufFault.IsMalformed(e))
        {
            return null;
        }
    }
}
