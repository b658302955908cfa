using System.Collections.Immutable;
using WeightSwarm.Cli.Output;
using WeightSwarm.Control.Adding;
using WeightSwarm.Import.Add;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>Asks the user which of the models found by <c>adopt</c> to share.</summary>
internal static class ModelsToSharePrompt
{
    /// <summary>Shows a numbered list and reads one answer.</summary>
    /// <exception cref="CommandException">The answer is not a valid selection.</exception>
    public static ImmutableArray<DiscoveredModelRow> Ask(
        CliSession session, ImmutableArray<DiscoveredModelRow> rows, bool isPrivateNetwork)
    {
        DiscoveredModelsReport.WriteNumbered(session.Terminal.CreateErrorOutput(), rows);
        foreach (var row in rows.Where(row => row.Status.Licence.Length > 0))
            session.PrintMessage($"{row.Title} states no licence in its files; Hugging Face gives " +
                $"{row.Status.Licence}");
        foreach (var row in rows.Where(row => row.PrivateReason.Length > 0))
            session.PrintMessage($"{row.Title} {row.PrivateReason}");
        foreach (var row in rows.Where(row => row.IsNameUnconfirmed))
            session.PrintMessage(GuessedNameMessages.Warn(row.Title));
        if (rows.Length > 1)
            session.PrintMessage($"Total: {ModelListSummary.FormatTotal([.. rows.Select(r => (ulong)r.Model.Bytes)])}");
        if (PrePublishNotices.DescribeProposals([.. rows.Select(row => row.Status.Proposal)]) is { } notice)
            session.PrintMessage(notice);
        session.PrintMessage(PrePublishNotices.DescribeAudience(isPrivateNetwork));
        var answer = ReadSelection(session, "Share", rows.Length);
        return ParseSelection(answer, rows) ?? throw CommandException.Usage(
            $"'{answer}' is not a valid selection: nothing was shared");
    }

    /// <summary>Asks "VERB it?" for one row or "VERB which?" for several, and returns the trimmed answer.</summary>
    public static string ReadSelection(CliSession session, string verb, int count) => session.ReadAnswer(
        count == 1 ? $"{verb} it? [y/N] " : $"{verb} which? [numbers such as 1,3-5, all, or Enter for none] ") ?? "";

    /// <summary>Parses a selection such as <c>1,3-5</c>; returns null if it is invalid.</summary>
    internal static ImmutableArray<T>? ParseSelection<T>(string answer, ImmutableArray<T> rows)
    {
        answer = answer.ToLowerInvariant();
        if (answer is "" or "n" or "no" or "none") return [];
        if (answer is "all" || (answer is "y" or "yes" && rows.Length == 1)) return rows;
        var chosen = new SortedSet<int>();
        foreach (var part in answer.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))
        {
            var bounds = part.Split('-').Select(end => int.TryParse(
                end, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0).ToArray();
            if (bounds.Length > 2 || bounds[0] < 1 || bounds[^1] < bounds[0] || bounds[^1] > rows.Length) return null;
            chosen.UnionWith(Enumerable.Range(bounds[0], bounds[^1] - bounds[0] + 1));
        }
        return [.. chosen.Select(number => rows[number - 1])];
    }
}
