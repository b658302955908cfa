using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Explains why other nodes cannot take over some models.</summary>
internal static class BlockedHandoverAdvice
{
    /// <summary>Returns advice for each kind of obstacle.</summary>
    /// <param name="obstacles">The models that cannot be handed over.</param>
    /// <param name="now">The current time.</param>
    /// <param name="suggestHelp">Suggests how more nodes could store a model, or count sooner.</param>
    internal static List<HandoverAdvice> Explain(
        IReadOnlyList<ModelBlockingDrain> obstacles, Instant now, Func<ModelBlockingDrain, RemedyList> suggestHelp)
    {
        List<HandoverAdvice> advice = [];
        if (obstacles.Where(o => o is { ProbationEndMs: null, Commit: null }).ToList() is [var first, ..] homeless)
            advice.Add(new(
                string.Join(". ", homeless.OrderBy(o => o.Copies).GroupBy(o => o.Copies == 0).Select(last =>
                    $"This node cannot finish handing over {FormatNames(last)}: " +
                    (last.Key ? "no other node can keep a copy" : "only one other location can keep a copy"))),
                RemedyList.FromString("It continues when another node joins, comes back online or donates more space")
                    .Or(suggestHelp(first))));
        if (obstacles.Where(o => o.ProbationEndMs is not null).ToList() is [_, ..] waiting)
        {
            var end = DateTimeOffset.FromUnixTimeMilliseconds(
                now.UnixMs + waiting.Max(o => o.ProbationEndMs!.Value) - now.MonotonicMs);
            advice.Add(new(
                $"This node cannot finish handing over {FormatNames(waiting)} until " +
                $"{end.ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture)}, when the probation of the " +
                "new nodes ends and their copies count",
                RemedyList.FromString(
                    "It then continues by itself. An approval by the founder or a curator ends a node's probation at " +
                    "once").Or(suggestHelp(waiting[0]))));
        }
        if (obstacles.Select(o => o.Commit).OfType<ModelCommit>().ToList() is [_, ..] commits)
            advice.Add(new("", CommitMessages.ExplainHandover(commits)));
        return advice;
    }

    private static string FormatNames(IEnumerable<ModelBlockingDrain> obstacles) =>
        SentenceFormatter.JoinFirst([.. obstacles.Select(o => o.Entry.Model).Distinct()]);
}
