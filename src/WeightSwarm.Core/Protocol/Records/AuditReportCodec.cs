using Google.Protobuf;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Reads and writes audit reports, which list the replicas that passed their author's audits. Each item has an
/// eight-byte id for the holder and model, a bitmap of slices and the time since the audit. A node has one full report,
/// and a small one with <see cref="PromptSubject"/> for the passes that others are waiting for.
/// </summary>
public static class AuditReportCodec
{
    /// <summary>Maximum number of passed audits in a report, so that it fits in one signed record.</summary>
    public const int MaxPasses = 768;

    /// <summary>Reports give the age of a passed audit in eighths of an audit period.</summary>
    public const int PartsPerPeriod = 8;

    // The limit of a report's body leaves room for the envelope.
    private const int MaxBodyBytes = RecordEnvelopeCodec.MaxBytes - 512;
    private const int MaxPassBytes = RecordBodyCodec.MaxSlices / 8 + 24;

    /// <summary>The subject of the report that is published without delay.</summary>
    public static ReadOnlySpan<byte> PromptSubject => [1];

    private static ReadOnlySpan<byte> Domain => "weightswarm/audited/1\0"u8;

    /// <summary>Returns how long a passed audit is included in reports, in milliseconds.</summary>
    public static long GetWindowMs(TimingProfile timings) => timings.AuditMs * 3 / 2;

    /// <summary>Returns how long a replica counts as recently audited after passing, in milliseconds.</summary>
    public static long GetFreshMs(TimingProfile timings) => 2 * timings.AuditMs;

    /// <summary>Returns the time to live of an audit report, in milliseconds.</summary>
    public static long GetTtlMs(TimingProfile timings) => Math.Min(GetFreshMs(timings), timings.LeaseTtlMs);

    /// <summary>Returns a prompt report's time to live, in milliseconds. A full report follows within it.</summary>
    internal static long GetPromptTtlMs(TimingProfile timings) => timings.AuditMs / 2;

    /// <summary>Finds a node's unexpired audit report; null if there is none.</summary>
    public static Record? Find(GossipRecordSet records, NodeId auditor) =>
        records.Find(RecordKey.Create(auditor, RecordKind.AuditReport, []));

    /// <summary>Lists the keys of a node's full and prompt reports.</summary>
    internal static IEnumerable<RecordKey> ListKeys(NodeId auditor) =>
    [
        RecordKey.Create(auditor, RecordKind.AuditReport, []),
        RecordKey.Create(auditor, RecordKind.AuditReport, PromptSubject),
    ];

    /// <summary>Returns the eight-byte id of a node and model pair, as a big-endian number.</summary>
    public static ulong ComputeCopyId(NodeId holder, Hash256 model)
    {
        Span<byte> bytes = stackalloc byte[Domain.Length + 2 * Hash256.Size];
        Domain.CopyTo(bytes);
        holder.Hash.CopyTo(bytes[Domain.Length..]);
        model.CopyTo(bytes[(Domain.Length + Hash256.Size)..]);
        return Hash256.Compute(bytes).Prefix;
    }

    /// <summary>Builds a full report. Omits replicas that are currently marked as failed.</summary>
    public static V1.AuditReport Write(
        IReadOnlyDictionary<ReplicaKey, ReplicaAuditHistory> copies, long unixMs, TimingProfile timings) => Write(
        copies.Where(copy => copy.Value.HasCredit).Select(copy => (copy.Key, copy.Value.PassedMs)), unixMs, timings);

    /// <summary>
    /// Builds a report of as many recent passes as fit. Those of low slices go first, then the newest. Every holding
    /// has a lowest slice, whose auditor thus reports it even if all reports in the network are full.
    /// </summary>
    internal static V1.AuditReport Write(
        IEnumerable<(ReplicaKey Copy, long PassedMs)> passed, long unixMs, TimingProfile timings)
    {
        var passes = new SortedDictionary<(uint Ago, ulong Name), List<int>>();
        foreach (var (copy, passedMs) in passed)
        {
            var agoMs = Math.Max(0, unixMs - passedMs);
            if (agoMs >= GetWindowMs(timings)) continue;
            var key = ((uint)(agoMs * PartsPerPeriod / timings.AuditMs), ComputeCopyId(copy.Holder, copy.Model));
            passes.GetOrAdd(key).Add(copy.Slice);
        }

        var (report, bytes) = (new V1.AuditReport(), 0);
        foreach (var ((ago, name), slices) in passes.OrderBy(pass => pass.Value.Min()).Take(MaxPasses))
        {
            var bitmap = ByteString.CopyFrom(SliceSet.Create(slices).ToBitmap());
            var pass = new V1.AuditPass { Copy = name, Slices = bitmap, Ago = ago };
            bytes += 1 + CodedOutputStream.ComputeMessageSize(pass);
            if (bytes > MaxBodyBytes) break;
            report.Passes.Add(pass);
        }

        return report;
    }

    /// <summary>Whether a full report is at one of its limits, so that it may omit passed audits.</summary>
    internal static bool IsAtLimit(Record report) => report.Body.Length > MaxBodyBytes - MaxPassBytes
        || report.GetBody(V1.AuditReport.Parser).Passes.Count == MaxPasses;

    /// <summary>
    /// Lists the id of each holding in a full or prompt report, and when it passed, as <see cref="GetPassedMs"/> does.
    /// The list is empty for an invalid report or another subject, which nodes forward without checking.
    /// </summary>
    internal static IEnumerable<(ulong CopyId, long PassedMs)> ListPasses(Record report, TimingProfile timings)
    {
        if (!report.Subject.IsEmpty && !report.Subject.SequenceEqual(PromptSubject)) return [];
        try
        {
            var body = report.GetBody(V1.AuditReport.Parser);
            return IsValid(body) ? body.Passes.Select(pass => (pass.Copy, ToPassedMs(report, pass, timings))) : [];
        }
        catch (Exception e) when (ProtobufErrors.IsMalformed(e))
        {
            return [];
        }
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
                return ToPassedMs(report, pass, timings);
        return 0;
    }

    private static long ToPassedMs(Record report, V1.AuditPass pass, TimingProfile timings) =>
        report.IssuedMs - (pass.Ago + 1) * timings.AuditMs / PartsPerPeriod;
}
