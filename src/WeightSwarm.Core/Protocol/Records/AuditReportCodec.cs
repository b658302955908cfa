using Google.Protobuf;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Reads and writes audit reports: one record per auditing node, listing the replicas that passed. Each item has an
/// eight-byte id for the holder and model, a bitmap of slices and the time since the audit. Reports only show which
/// replicas were audited recently; they never affect whether a replica counts towards the target.
/// </summary>
public static class AuditReportCodec
{
    /// <summary>Maximum number of passed audits in a report, so that it fits in one signed record.</summary>
    public const int MaxPasses = 768;

    /// <summary>Reports give the age of a passed audit in eighths of an audit period.</summary>
    public const int PartsPerPeriod = 8;

    private static ReadOnlySpan<byte> Domain => "weightswarm/audited/1\0"u8;

    /// <summary>Returns how long a passed audit is included in reports, in milliseconds.</summary>
    public static long GetWindowMs(TimingProfile timings) => timings.AuditMs * 3 / 2;

    /// <summary>Returns how long a replica counts as recently audited after passing, in milliseconds.</summary>
    public static long GetFreshMs(TimingProfile timings) => 2 * timings.AuditMs;

    /// <summary>Returns the time to live of an audit report, in milliseconds.</summary>
    public static long GetTtlMs(TimingProfile timings) => Math.Min(GetFreshMs(timings), timings.LeaseTtlMs);

    /// <summary>Finds a node's unexpired audit report; null if there is none.</summary>
    public static Record? Find(GossipRecordSet records, NodeId auditor) =>
        records.Find(RecordKey.Create(auditor, RecordKind.AuditReport, []));

    /// <summary>Returns the eight-byte id of a node and model pair, as a big-endian number.</summary>
    public static ulong ComputeCopyId(NodeId holder, Hash256 model)
    {
        Span<byte> bytes = stackalloc byte[Domain.Length + 2 * Hash256.Size];
        Domain.CopyTo(bytes);
        holder.Hash.CopyTo(bytes[Domain.Length..]);
        model.CopyTo(bytes[(Domain.Length + Hash256.Size)..]);
        return Hash256.Compute(bytes).Prefix;
    }

    /// <summary>
    /// Builds a report of at most <see cref="MaxPasses"/> recently passed audits, newest first. Omits replicas that are
    /// currently marked as failed.
    /// </summary>
    public static V1.AuditReport Write(
        IReadOnlyDictionary<ReplicaKey, ReplicaAuditHistory> copies, long unixMs, TimingProfile timings)
    {
        var passes = new SortedDictionary<(uint Ago, ulong Name), List<int>>();
        foreach (var (copy, audits) in copies)
        {
            var agoMs = Math.Max(0, unixMs - audits.PassedMs);
            if (agoMs >= GetWindowMs(timings) || !audits.HasCredit) continue;
            var key = ((uint)(agoMs * PartsPerPeriod / timings.AuditMs), ComputeCopyId(copy.Holder, copy.Model));
            passes.GetOrAdd(key).Add(copy.Slice);
        }
        var report = new V1.AuditReport();
        report.Passes.AddRange(passes.Take(MaxPasses).Select(p => new V1.AuditPass
        {
            Copy = p.Key.Name,
            Slices = ByteString.CopyFrom(SliceSet.Create(p.Value).ToBitmap()),
            Ago = p.Key.Ago,
        }));
        return report;
    }

    /// <summary>Whether an audit report is within the size and age limits.</summary>
    internal static bool IsValid(V1.AuditReport body) => body.Passes.Count <= MaxPasses &&
        body.Passes.All(p => p.Slices.Length is > 0 and <= RecordBodyCodec.MaxSlices / 8 && p.Ago <= 1 << 10);

    /// <summary>
    /// Returns when the report's author last audited a replica successfully, or 0 if it is not listed. The time is in
    /// Unix milliseconds by the author's clock, rounded down to an eighth of an audit period.
    /// </summary>
    public static long GetPassedMs(Record report, ReplicaKey copy, TimingProfile timings)
    {
        var name = ComputeCopyId(copy.Holder, copy.Model);
        var names = report.GetDerived(each => each.GetBody(V1.AuditReport.Parser).Passes.Select(p => p.Copy).ToArray());
        if (!names.AsSpan().Contains(name)) return 0;
        foreach (var pass in report.GetBody(V1.AuditReport.Parser).Passes)
            if (pass.Copy == name && RecordBodyCodec.HasSlice(pass.Slices, copy.Slice))
                return report.IssuedMs - (pass.Ago + 1) * timings.AuditMs / PartsPerPeriod;
        return 0;
    }
}
