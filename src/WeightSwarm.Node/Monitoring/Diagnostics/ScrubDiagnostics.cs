using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Scrub;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports local slices that are overdue for a scrub.</summary>
internal sealed class ScrubDiagnostics(
    IStoredModelSource storedModels, IReadOnlyReplicaTable table, ScrubProgressTracker scrub, SwarmHandle swarm,
    Clock clock) : IDiagnosticSource
{
    private const int DayMs = 86_400_000;

    // One hour with the production timings.
    private const int ReadsPerScrubPeriod = 720;

    private volatile CachedScrubSummary? _last;

    /// <summary>The oldest scrub time (Unix ms) among <c>Slices</c> slices, as found at time <c>At</c>.</summary>
    private sealed record CachedScrubSummary(long OldestMs, int Slices, Instant At);

    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        var timings = swarm.Timings;
        var (slices, now) = (table.All.Sum(replica => replica.Held.Count), clock.Now);
        // Read times only advance, so there is no need to load one per slice while the oldest is not overdue.
        if (_last is { } last && last.Slices == slices && last.OldestMs >= GetCutoffMs(timings.ScrubMs, now.UnixMs)
            && now.Since(last.At) < timings.ScrubMs / ReadsPerScrubPeriod) return [];
        var models = storedModels.List().ToDictionary(model => model.Key);
        var reads = scrub.GetReadTimes()
            .Where(read => models.TryGetValue(read.Key, out var model) && model.Held.Contains(read.Slice)).ToList();
        _last = new CachedScrubSummary(
            reads.Select(read => GetLastReadMs(read, now.UnixMs)).Append(now.UnixMs).Min(), slices, now);
        return FindOverdue(reads, key => models[key].Content.Entry.Model, timings.ScrubMs, now.UnixMs);
    }

    /// <summary>
    /// Reports slices whose scrub is overdue by at least 1/30 of the scrub period. That period is roughly how often
    /// every byte is re-read. <paramref name="nowMs"/> is in Unix milliseconds.
    /// </summary>
    internal static IEnumerable<Diagnostic> FindOverdue(
        IEnumerable<SliceScrubTime> reads, Func<LocalModelKey, string> getName, long periodMs, long nowMs)
    {
        var latest = GetCutoffMs(periodMs, nowMs);
        var late = reads.Select(read => (read.Key, LastMs: GetLastReadMs(read, nowMs)))
            .Where(read => read.LastMs < latest).ToList();
        if (late.Count == 0) return [];
        var (key, lastMs) = late.MinBy(read => read.LastMs);
        const string Causes = "A pause or a constantly busy disk delays verification";
        return [new Diagnostic(
            DiagnosticKinds.NotChecked, "",
            $"{Plural.Format(late.Count, "part")} on this disk {(late.Count == 1 ? "is" : "are")} overdue for " +
            $"verification: {getName(key)} was last read {Plural.Format((nowMs - lastMs) / DayMs, "day")} ago",
            RemedyAction.Verify.Suggest(command => $"Verify everything now with {command}. {Causes}", Causes))];
    }

    /// <summary>Returns a cut-off in Unix milliseconds: a slice last scrubbed before it is overdue.</summary>
    private static long GetCutoffMs(long periodMs, long nowMs) =>
        nowMs - ScrubSchedule.GetMaxIntervalMs(periodMs) - ScrubSchedule.GetSuspectPeriodMs(periodMs);

    // A fetch dated in the future by a wrong clock must not hide that the reads have stopped.
    private static long GetLastReadMs(SliceScrubTime read, long nowMs) =>
        read.VerifiedMs > nowMs && read.ReadMs > 0 ? read.ReadMs.Value : Math.Max(read.VerifiedMs, read.ReadMs ?? 0);
}
