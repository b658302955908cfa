using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// What happens when the owner's own files need the room that stays free for them. A short dip means nothing: only when
/// it has lasted is anything given up, and after a deadline the owner wins whatever copies others have. Any moment with
/// enough room ends it, and the next shortage begins anew. Only time in which the daemon runs counts, since nobody else
/// can make copies while it is off.
/// </summary>
internal sealed class OwnersRoom(ShortageStore store, Clock clock)
{
    private const long SaveEveryMs = 600_000;

    private readonly Dictionary<Guid, Shortage> _shortages = [];
    private readonly HashSet<Guid> _known = [];

    private sealed record Shortage(long ForMs, long AtMs, long SavedMs);

    /// <summary>For how long a volume may lack room before anything is given up: an hour at the real pace.</summary>
    public static long PatienceMs(Pace pace) => 2 * pace.ReleaseWaitMs;

    /// <summary>After that, for how long others have time to make copies: a week at the real pace.</summary>
    public static long DeadlineMs(Pace pace) => pace.TrashMs;

    /// <summary>The demand as it is to be made now; null for none yet. To be asked again and again.</summary>
    /// <param name="donation">Which.</param>
    /// <param name="demand">As the donation stands; of other reasons than a lack of room it stays as it is.</param>
    /// <param name="pace">Of the network.</param>
    public ReleaseDemand? Consider(Guid donation, ReleaseDemand? demand, Pace pace)
    {
        var now = clock.Now;
        if (demand is not { Reason: ReleaseReason.LowSpace })
        {
            // Of an earlier run's shortage the store alone knows.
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
