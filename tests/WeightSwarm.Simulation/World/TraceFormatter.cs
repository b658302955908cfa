using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Simulation.World;

/// <summary>Formats records for traces.</summary>
internal static class TraceFormatter
{
    public static string Format(SimWorld world, Record record) =>
        $"{record.Kind} of {FormatNode(world, record.Author)} seq " +
        $"{record.Seq % 1_000_000_000}{FormatDetail(world, record)}";

    public static string FormatNode(SimWorld world, NodeId id)
    {
        var at = Array.FindIndex(world.Nodes, n => n.Id == id);
        return at < 0 ? id.ShortId : $"n{at}";
    }

    private static string FormatDetail(SimWorld world, Record record)
    {
        switch (record.Kind)
        {
            case RecordKind.Holding:
                return $" verified {Convert.ToHexStringLower(RecordBodyCodec.ReadHolding(record).Verified.Span)}";
            case RecordKind.Claim:
                var claim = RecordBodyCodec.ReadClaim(record);
                var end = claim.Cancelled ? " cancelled" : "";
                return $" slice {RecordBodyCodec.GetSlice(record)} {claim.ProgressPercent} %{end}";
            case RecordKind.Observation:
                var observation = RecordBodyCodec.ReadObservation(record);
                return $" {FormatNode(world, new NodeId(new Hash256(record.Subject)))} " +
                    $"{(observation.Down ? "down" : "up")}";
            case RecordKind.Node: return $" free {RecordBodyCodec.ReadNode(record).FreeBytes >> 20} MiB";
            case RecordKind.Renewal: return $" of {LeaseRenewalCodec.GetListedIds(record).Length}";
            default: return "";
        }
    }
}
