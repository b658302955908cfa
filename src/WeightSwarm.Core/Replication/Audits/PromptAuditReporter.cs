using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Proofs;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Replication.Audits;

/// <summary>
/// Builds the report of the few passed audits that other nodes are waiting for, such as a holding's first. The full
/// report is too large to publish that often.
/// </summary>
internal sealed class PromptAuditReporter
{
    // A report replaces the last one, which some nodes may have missed, so it repeats the recent passes.
    private const int MaxPasses = 64;

    private readonly List<(ReplicaKey Copy, long UnixMs)> _passes = [];
    private long _notBeforeMs = long.MinValue;
    private bool _hasNews;

    /// <summary>Monotonic time at which a report is due; <see cref="long.MaxValue"/> for never.</summary>
    public long DueMs => _hasNews ? _notBeforeMs : long.MaxValue;

    public void Add(ReplicaKey copy, Instant now)
    {
        if (_passes.Count == MaxPasses) _passes.RemoveAt(0);
        _passes.Add((copy, now.UnixMs));
        _hasNews = true;
    }

    public V1.AuditReport? BuildIfDue(TimingProfile timings, Instant now)
    {
        if (now.MonotonicMs < DueMs) return null;
        (_hasNews, _notBeforeMs) = (false, now.MonotonicMs + timings.PromptReportGapMs);
        _passes.RemoveAll(pass => now.UnixMs - pass.UnixMs > timings.OnlineMs);
        return AuditReportCodec.Write(_passes, now.UnixMs, timings);
    }
}
