using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Decides when to free donated space after the user's own files have left too little free space on the volume. Short
/// dips are ignored: data is handed over to peers only after a grace period, and after a further week one copy
/// elsewhere is enough. Any moment with enough space resets the timer. Only daemon uptime counts, because peers cannot
/// make copies while it is stopped. The whole target stays required while earlier deletions have freed nothing.
/// </summary>
internal sealed class LowSpacePolicy(StoredValues values, Clock clock)
{
    private const long SaveIntervalMs = 600_000;

    private readonly Dictionary<Guid, LowSpacePeriod> _shortages = [];
    private readonly HashSet<Guid> _known = [];

    private sealed record LowSpacePeriod(long DurationMs, long AtMs, long SavedMs);

    /// <summary>
    /// Applies the duration of the shortage to a request to free space on a nearly full volume. Returns null during
    /// the grace period. Requests made for other reasons are returned unchanged. Must be called periodically.
    /// </summary>
    public FreeUpSpaceRequest? Apply(
        Guid donation, FreeUpSpaceRequest? demand, TimingProfile timings, long unfreedBytes = 0)
    {
        var now = clock.Now;
        if (demand is not { Reason: ReleaseReason.LowSpace })
        {
            // A shortage from an earlier run is recorded only in the store.
            if (_shortages.Remove(donation) || _known.Add(donation)) values.Shortage(donation).Save(null);
            return demand;
        }
        var before = _shortages.GetValueOrDefault(donation)
            ?? new LowSpacePeriod(values.Shortage(donation).Get() ?? 0, now.MonotonicMs, now.MonotonicMs);
        var durationMs = before.DurationMs + now.MonotonicMs - before.AtMs;
        var shouldSave = now.MonotonicMs - before.SavedMs >= SaveIntervalMs;
        if (shouldSave) values.Shortage(donation).Save(durationMs);
        _shortages[donation] =
            new LowSpacePeriod(durationMs, now.MonotonicMs, shouldSave ? now.MonotonicMs : before.SavedMs);
        // An hour and a week in production.
        var (graceMs, handoverMs) = (2 * timings.ReleaseWaitMs, timings.TrashMs);
        if (durationMs < graceMs) return null;
        return unfreedBytes > 0 ? demand with { NeedsTarget = true }
            : demand with { AcceptsOneCopy = durationMs >= graceMs + handoverMs };
    }
}
