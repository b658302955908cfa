using System.Globalization;
using WeightSwarm.Node.Runtime;
using WeightSwarm.Node.Store;

namespace WeightSwarm.Node.Pausing;

/// <summary>The owner has told the node to rest, for so long or until told to go on. Outlives the daemon.</summary>
public sealed class OwnersPause : IPauseSource
{
    private readonly PauseStore _store;
    private readonly Clock _clock;
    private PauseOrder? _order;

    /// <summary>As an earlier run left it.</summary>
    public OwnersPause(NodeStore store, Clock clock) =>
        (_store, _clock, _order) = (store.Pause, clock, store.Pause.Get());

    /// <summary>Replaces the order; null ends it. Durable when it returns.</summary>
    public void Set(PauseOrder? order)
    {
        _store.Save(order);
        Volatile.Write(ref _order, order);
    }

    /// <inheritdoc/>
    public PauseReason? Look()
    {
        if (Volatile.Read(ref _order) is not { } order) return null;
        var now = _clock.Time.GetUtcNow();
        if (order.UntilMs is not { } until)
            return new PauseReason("owner", "until you say `weightswarm resume`", "`weightswarm resume` goes on");
        var end = DateTimeOffset.FromUnixTimeMilliseconds(until);
        return end <= now ? null : new PauseReason(
            "owner", $"until {TextOf(end, now)}", "`weightswarm resume` goes on at once", until);
    }

    /// <summary>By the clock on the wall: "18:30", "Tuesday 18:30", "3 May 2027 18:30".</summary>
    private string TextOf(DateTimeOffset end, DateTimeOffset now) =>
        TimeZoneInfo.ConvertTime(end, _clock.Time.LocalTimeZone).ToString(
            end - now <= TimeSpan.FromHours(12) ? "HH:mm"
                : end - now < TimeSpan.FromDays(6) ? "dddd HH:mm" : "d MMMM yyyy HH:mm", CultureInfo.InvariantCulture);
}
