using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Explains why other nodes cannot take over some models, and which lower target would let them.</summary>
public static class BlockedHandoverAdvice
{
    /// <summary>Returns a sentence for each kind of obstacle.</summary>
    public static List<string> Explain(IReadOnlyList<ModelBlockingDrain> obstacles, Instant now)
    {
        List<string> advice = [];
        if (obstacles.Where(o => o.ProbationEndMs is null).ToList() is [var first, ..] homeless)
            advice.Add($"This node cannot finish handing over {FormatNames(homeless)}: " +
                $"{Plural.Format(first.Target, "copy", "copies")} must remain on other nodes, and too few nodes can " +
                "store one. It continues when another node joins, comes back online or donates more space");
        if (obstacles.Where(o => o.ProbationEndMs is not null).ToList() is [_, ..] waiting)
        {
            var end = DateTimeOffset.FromUnixTimeMilliseconds(
                now.UnixMs + waiting.Max(o => o.ProbationEndMs!.Value) - now.MonotonicMs);
            advice.Add($"This node cannot finish handing over {FormatNames(waiting)} until " +
                $"{end.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture)}, when the probation of the " +
                "new members ends and their copies count. It then continues by itself. An approval by the founder or " +
                "a curator ends a member's probation at once");
        }
        return advice;
    }

    /// <summary>
    /// Returns the founder's commands that lower the targets of one or more models far enough; null if that would be
    /// below <paramref name="minCopies"/>.
    /// </summary>
    public static string? SuggestTargets(IReadOnlyList<ModelBlockingDrain> obstacles, int minCopies) =>
        obstacles.Min(o => o.ReachableTarget) is var reachable && reachable >= minCopies
            ? string.Join(" and ", obstacles.Select(o => FormatSetCopies(o, reachable)).Distinct().Take(3)) : null;

    private static string FormatNames(IEnumerable<ModelBlockingDrain> obstacles) =>
        SentenceFormatter.JoinFirst([.. obstacles.Select(o => o.Entry.Model).Distinct()]);

    private static string FormatSetCopies(ModelBlockingDrain obstacle, int networkCopies) => obstacle.Entry.Copies == 0
        ? $"`weightswarm network set --copies {networkCopies}`"
        : $"`weightswarm network set --model {obstacle.Entry.ModelId.ToString()[..12]} --copies " +
            $"{obstacle.ReachableTarget}`";
}
