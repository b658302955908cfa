using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Common.Collections;
using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Core.Swarm;

/// <summary>
/// Puts other nodes' disk checks into the view. They cannot be audited, so a node is believed for four days, and then
/// not again until it has listed nothing for two. Disks are no faster with drill timers, so these times are fixed.
/// </summary>
internal sealed class DiskCheckTracker(SwarmComponents parts, SavedTimes times)
{
    private const long HourMs = 3_600_000, TrustMs = 96 * HourMs, ResetMs = 48 * HourMs;
    private const int MaxNodes = 256;

    private readonly SortedDictionary<RecordKey, (DiskCheckPage Page, long UntilMs)> _pages = [];

    /// <summary>The monotonic time at which <see cref="Update"/> is due.</summary>
    public long NextDueMs { get; private set; } = long.MaxValue;

    /// <summary>Applies a record that was signed at a monotonic time.</summary>
    public void OnReport(Record record, long issuedMs, Instant now)
    {
        if (record.Author == parts.Self) return;
        _pages.Remove(record.Key);
        if (DiskCheckCodec.Read(record) is { IsEmpty: false } models && StartTrust(record, now) is { } leftMs)
        {
            var expiryMs = issuedMs + Math.Min(record.TtlMs, TimingProfile.Real.LeaseRenewMs);
            _pages[record.Key] = (new(record.Author, models), Math.Min(expiryMs, now.MonotonicMs + leftMs));
        }
        NextDueMs = now.MonotonicMs;
        Update(now);
    }

    public void Update(Instant now)
    {
        if (now.MonotonicMs < NextDueMs) return;
        _pages.RemoveWhere((_, one) => one.UntilMs <= now.MonotonicMs);
        NextDueMs = _pages.Values.Select(one => one.UntilMs).Append(long.MaxValue).Min();
        parts.Views.SetDiskChecks([.. _pages.Values.Select(one => one.Page)]);
    }

    /// <summary>Returns for how much longer the author is believed; null if too many nodes are already.</summary>
    private long? StartTrust(Record record, Instant now)
    {
        var name = $"checking:{record.Author}";
        var known = times.Find(name, now.UnixMs);
        if (known is null && times.Count(now.UnixMs) >= MaxNodes) return null;
        var sinceMs = Math.Min(known?.AtMs ?? record.IssuedMs, now.UnixMs);
        // The extra hour saves a write for each record.
        if (known is null || known.KeepUntilMs < record.IssuedMs + ResetMs)
            times.Save(new(name, sinceMs, record.IssuedMs + ResetMs + HourMs), now.UnixMs);
        return sinceMs + TrustMs - now.UnixMs;
    }
}
