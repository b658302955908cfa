using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports local slices that are overdue for a scrub.</summary>
internal sealed class CheckTroubles(IHeldModels held, ScrubProgress scrub, SwarmInbox inbox, Clock clock)
    : ITroubleSource
{
    private const int DayMs = 86_400_000;

    /// <inheritdoc/>
    public async Task<IEnumerable<Trouble>> LookAsync(CancellationToken cancellation)
    {
        var pace = await inbox.AskAsync(core => core?.Charter?.Policy.Pace, cancellation) ?? Pace.Real;
        var models = held.Held().ToDictionary(model => model.Key);
        return Of(
            scrub.Reads().Where(read => models.TryGetValue(read.Key, out var model) && model.Held.Contains(read.Slice)),
            key => models[key].Content.Entry.Model, pace.ScrubMs, clock.Now.UnixMs);
    }

    /// <summary>Reports slices that are overdue by a thirtieth of the scrub period (one day in thirty).</summary>
    /// <param name="reads">The read times of each held slice.</param>
    /// <param name="nameOf">Returns a model's display name.</param>
    /// <param name="periodMs">The approximate time within which every byte is re-read.</param>
    /// <param name="nowMs">Unix milliseconds.</param>
    internal static IEnumerable<Trouble> Of(
        IEnumerable<SliceReadTime> reads, Func<LocalModelKey, string> nameOf, long periodMs, long nowMs)
    {
        var latest = nowMs - ScrubSchedule.LatestMs(periodMs) - ScrubSchedule.SuspicionMs(periodMs);
        var late = reads.Select(read => (read.Key, LastMs: GetLastReadMs(read, nowMs)))
            .Where(read => read.LastMs < latest).ToList();
        if (late.Count == 0) return [];
        var (key, lastMs) = late.MinBy(read => read.LastMs);
        return [new Trouble(
            TroubleKinds.NotChecked, "",
            $"{Plural.Format(late.Count, "part")} on this disk {(late.Count == 1 ? "is" : "are")} overdue for " +
            $"verification: {nameOf(key)} was last read {Plural.Format((nowMs - lastMs) / DayMs, "day")} ago",
            "Verify everything now with `weightswarm verify`. A pause or a constantly busy disk delays verification")];
    }

    // A fetch dated in the future by a wrong clock must not hide that the reads have stopped.
    private static long GetLastReadMs(SliceReadTime read, long nowMs) =>
        read.VerifiedMs > nowMs && read.ReadMs > 0 ? read.ReadMs.Value : Math.Max(read.VerifiedMs, read.ReadMs ?? 0);
}
