using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Holdings;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>Explains why other nodes cannot take over some models, and which lower target would let them.</summary>
public static class BlockedHandoverAdvice
{
    private const int MaxCommands = 10;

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
                $"This node cannot finish handing over {FormatNames(homeless)}: " +
                $"{Plural.Format(first.Target, "copy", "copies")} must remain on other nodes, and too few nodes can " +
                "store one",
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

    /// <summary>
    /// Suggests the lower targets with which the handovers can finish, but never a single copy.
    /// Never affects a catalogued model that is not among the obstacles.
    /// </summary>
    public static List<string> SuggestTargets(SwarmView view, IReadOnlyList<ModelBlockingDrain> obstacles)
    {
        List<string> advice = [];
        var left = obstacles.Where(o => o.ReachableTarget > 1).ToList();
        var byDefault = left.FindAll(o => o.Entry.Copies == 0);
        var isDefaultTooHigh = byDefault.Count == view.Models.Count(model => model.Entry.Copies == 0)
            && byDefault.TrueForAll(o => o.ReachableTarget == byDefault[0].ReachableTarget);
        // The default also applies to future models, so it is only for lists that are too long to paste.
        if (isDefaultTooHigh && byDefault.Count > MaxCommands)
        {
            advice.Add(RiskyRemedy.LowerDefaultTarget(byDefault[0].ReachableTarget).Text);
            left.RemoveAll(o => o.Entry.Copies == 0);
        }
        if (left.Count > 0)
            advice.Add(RiskyRemedy.LowerTargets(
                [.. left.Take(MaxCommands).Select(o => (GetUniqueName(view, o.Entry), o.ReachableTarget))]).Text);
        if (left.Count > MaxCommands)
            advice.Add($"The commands for {Plural.Format(left.Count - MaxCommands, "more model")} are shown next");
        return advice;
    }

    private static string GetUniqueName(SwarmView view, CatalogueEntry entry)
    {
        var namesakes = view.Models.Count(
            model => model.Entry.Model.Equals(entry.Model, StringComparison.OrdinalIgnoreCase));
        return namesakes == 1 ? ShellQuoting.Quote(entry.Model) : $"{entry.ModelId}";
    }

    private static string FormatNames(IEnumerable<ModelBlockingDrain> obstacles) =>
        SentenceFormatter.JoinFirst([.. obstacles.Select(o => o.Entry.Model).Distinct()]);
}
