using WeightSwarm.Core.Common.Policies;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Scrub;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Copies that should have been read again, and were not.</summary>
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

    /// <summary>Those that are late by a day of a period of thirty.</summary>
    /// <param name="reads">Of each part that is held.</param>
    /// <param name="nameOf">What people call a model.</param>
    /// <param name="periodMs">Every byte is read again within about this time.</param>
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
            $"{Plural.Format(late.Count, "part")} on this disk should have been checked by now, and " +
            $"{(late.Count == 1 ? "was" : "were")} not: {nameOf(key)} was last read " +
            $"{Plural.Format((nowMs - lastMs) / DayMs, "day")} ago",
            "Check everything now with `weightswarm verify`. A pause, or a disk that is always busy, holds it up")];
    }

    // A fetch dated in the future by a wrong clock must not hide that the reads have stopped.
    private static long GetLastReadMs(SliceReadTime read, long nowMs) =>
        read.VerifiedMs > nowMs && read.ReadMs > 0 ? read.ReadMs.Value : Math.Max(read.VerifiedMs, read.ReadMs ?? 0);
}
