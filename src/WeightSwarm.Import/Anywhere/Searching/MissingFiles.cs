using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Anywhere.Searching;

/// <summary>Explains what the wanted files that were not found mean for a model.</summary>
public static class MissingFiles
{
    private const int MaxNamed = 16;

    /// <summary>Whether the model needs, or may need, a wanted file that is missing.</summary>
    public static bool AreNeeded(CommitCoverage coverage)
    {
        var check = CreateCheck(coverage, isDataset: false);
        return coverage.MissingWanted.Any(path => check.JudgeWithout(path) != Loadability.Yes);
    }

    /// <summary>Decides whether the wanted files that exist can load. Unselected files count as absent.</summary>
    public static Loadability Judge(NameQuery query, CommitCoverage coverage) =>
        CreateCheck(coverage, DatasetName.IsDataset(query.Repository)).Judge();

    /// <summary>Names the missing files and says whether the model can load, without a final full stop.</summary>
    public static string Describe(NameQuery query, CommitCoverage coverage) =>
        $"only part of the commit was found: it {DescribeLack(query, coverage)}";

    /// <summary>Returns the part of <see cref="Describe"/> that starts with "lacks".</summary>
    public static string DescribeLack(NameQuery query, CommitCoverage coverage)
    {
        var isDataset = DatasetName.IsDataset(query.Repository);
        var check = CreateCheck(coverage, isDataset);
        var missing = coverage.MissingWanted.IsEmpty ? coverage.Missing : coverage.MissingWanted;
        var names = missing.OrderByDescending(check.JudgeWithout).Select(PlainText.Sanitise).ToList();
        var verdict = check.Judge();
        var verb = verdict switch
        {
            Loadability.Yes => "can",
            Loadability.No => "cannot",
            _ => "may not",
        };
        var isDueToSelection = missing.All(path => check.JudgeWithout(path) < verdict);
        var pronoun = names.Count == 1 ? "it" : "them";
        var cause = isDueToSelection ? "from the selected files alone" : $"without {pronoun}";
        return $"lacks {SentenceFormatter.JoinFirst(names, MaxNamed)}; the {(isDataset ? "dataset" : "model")} " +
            $"{verb} load {cause}";
    }

    private static LoadabilityCheck CreateCheck(CommitCoverage coverage, bool isDataset)
    {
        var present = coverage.Files.Select(file => file.Path).ToList();
        return new LoadabilityCheck(present, [.. coverage.Missing, .. coverage.Paths.Except(present)], isDataset);
    }

    /// <summary>Explains why no copy lists a wanted file.</summary>
    internal static CommandException ExplainNoMatch(NameQuery query, CommitCoverage found)
    {
        var globs = found.Unmatched is { } unmatched ? [unmatched] : query.Globs;
        if (found.MissingWanted.IsEmpty)
            return new CommandException(
                ErrorCode.NoSuchFile,
                $"no file of {query} matches {string.Join(" or ", globs.Select(glob => $"'{glob.Argument}'"))}; " +
                $"the copies have {PlainText.Sanitise(SentenceFormatter.JoinFirst(found.Paths, MaxNamed))}");
        var missing = PlainText.Sanitise(SentenceFormatter.JoinFirst(found.MissingWanted));
        return new CommandException(
            ErrorCode.Incomplete,
            $"only part of {query} was found: every copy lacks {missing}. " +
            $"Try again later; `{query.FindCommand}` prints the command that gets the other files");
    }
}
