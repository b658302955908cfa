using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// Handles the owner's own files eating into the reserved free space. Short dips are ignored: data is released only
/// after a grace period, and after a further deadline it is deleted whether or not other replicas exist. Any moment
/// with enough space resets the timer. Only daemon uptime counts, because peers cannot make copies while it is stopped.
/// </summary>
internal sealed class OwnersRoom(ShortageStore store, Clock clock)
{
    private const long SaveEveryMs = 600_000;

    private readonly Dictionary<Guid, Shortage> _shortages = [];
    private readonly HashSet<Guid> _known = [];

    private sealed record Shortage(long ForMs, long AtMs, long SavedMs);

    /// <summary>Returns how long space may be low before anything is released: an hour in production.</summary>
    public static long PatienceMs(Pace pace) => 2 * pace.ReleaseWaitMs;

    /// <summary>Returns how long peers then have to make copies: a week in production.</summary>
    public static long DeadlineMs(Pace pace) => pace.TrashMs;

    /// <summary>
    /// Applies the grace period and deadline to a low-space demand, returning null during the grace period. Demands
    /// with other reasons pass through unchanged. Must be called periodically.
    /// </summary>
    public ReleaseDemand? Consider(Guid donation, ReleaseDemand? demand, Pace pace)
    {
        var now = clock.Now;
        if (demand is not { Reason: ReleaseReason.LowSpace })
        {
            // A shortage from an earlier run is recorded only in the store.
            if (_shortages.Remove(donation) || _known.Add(donation)) store.Save(donation, 0);
            return demand;
        }
        var before = _shortages.GetValueOrDefault(donation)
            ?? new Shortage(store.Get(donation), now.MonotonicMs, now.MonotonicMs);
        var lasted = before.ForMs + now.MonotonicMs - before.AtMs;
        var isSaved = now.MonotonicMs - before.SavedMs >= SaveEveryMs;
        if (isSaved) store.Save(donation, lasted);
        _shortages[donation] = new Shortage(lasted, now.MonotonicMs, isSaved ? now.MonotonicMs : before.SavedMs);
        var left = PatienceMs(pace) + DeadlineMs(pace) - lasted;
        return lasted < PatienceMs(pace) ? null : demand with { DeadlineUnixMs = now.UnixMs + left };
    }
}
