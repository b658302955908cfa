using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>
/// Words the advice to run a command that can lose data, always together with what would be lost. No other file may
/// suggest these commands. Callers name any harmless remedy first. Sentences have no final full stop.
/// </summary>
public static class RiskyRemedy
{
    private const int IdLength = 12, MaxNamedCommits = 10;

    /// <summary>Suggests deleting this node's copy of a model.</summary>
    /// <param name="model">The model's full id in hex, or its quoted name.</param>
    /// <param name="otherCopies">The fewest online copies of any part on other nodes; null if unknown.</param>
    public static string DeleteNow(string model, uint? otherCopies = null)
    {
        var loss = otherCopies switch
        {
            null => "may delete the last copy",
            0 => "deletes the only available copy of some data",
            { } copies => $"leaves as few as {Plural.Format(copies, "copy", "copies")}",
        };
        return $"To free the space without waiting, run `weightswarm unshare {Shorten(model)} --now`. That {loss}, " +
            "and cannot be undone";
    }

    /// <summary>Suggests deleting this node's copies of models that no other node is known to keep in full.</summary>
    internal static string DeleteLastCopies(IReadOnlyList<CatalogueEntry> models)
    {
        var ids = string.Join(' ', models.Select(model => Shorten($"{model.ModelId}")));
        return $"To free the space without waiting, run `weightswarm unshare {ids} --now`. That may delete the last " +
            $"copy of {FormatModels(models)}, and cannot be undone";
    }

    /// <summary>Lists all the models that would be lost, each with the start of its revision.</summary>
    internal static string FormatModels(IEnumerable<CatalogueEntry> models) =>
        string.Join(", ", models.Select(FormatModel).Order(StringComparer.Ordinal));

    /// <summary>
    /// Lists the commits in the versions of one model's entry as NAME@REVISION, the newest first, including those
    /// with identical files. The list is empty if there is only one.
    /// </summary>
    public static IReadOnlyList<string> ListCommits(IEnumerable<CatalogueEntry> versions)
    {
        var names = versions.ListCommits().SelectMany(commit => commit.Aliases.Commits
                .Select(alias => $"{alias.Model}@{Shorten(alias.Commit)}").Prepend(commit.ShortName))
            .Distinct().Reverse().ToList();
        return names.Count > 1 ? names : [];
    }

    /// <summary>Counts the commits from <see cref="ListCommits"/>, and names the first ten.</summary>
    public static string FormatCommits(IReadOnlyCollection<string> commits) =>
        $"all {Plural.Format(commits.Count, "commit")}: {SentenceFormatter.JoinFirst(commits, MaxNamedCommits)}";

    /// <summary>Suggests repeating a command for a whole model, given its id in hex.</summary>
    public static string ActOnAllCommits(string command, string modelId) =>
        $"If you mean all of them, and their weights, run `weightswarm {command} {Shorten(modelId)}`";

    /// <summary>Suggests ending handovers by a deadline.</summary>
    /// <param name="handovers">The commands that started them, such as <c>drain</c>; at least one.</param>
    /// <param name="otherCopies">The fewest online copies of any part on other nodes.</param>
    public static string SetDeadline(IEnumerable<string> handovers, int otherCopies)
    {
        var commands = string.Join(" and ", handovers.Select(handover => $"`weightswarm {handover} --deadline 1h`"));
        return $"To finish without waiting, run {commands}. " + (otherCopies == 0
            ? "That can delete the only available copy of some data"
            : $"That can leave some data with {Plural.Format(otherCopies, "copy", "copies")}");
    }

    /// <summary>Suggests lowering the targets of some models, given their quoted names or ids in hex.</summary>
    public static string LowerTargets(IReadOnlyList<(string Model, int Copies)> targets)
    {
        var commands = string.Join(" and ", targets.Select(
            target => $"`weightswarm network set --model {Shorten(target.Model)} --copies {target.Copies}`"));
        var subject = targets.Count == 1 ? "that model" : "those models";
        return $"To accept fewer copies, the founder can run {commands}. " +
            DescribeTarget(subject, targets.Min(target => target.Copies));
    }

    /// <summary>Suggests lowering the network's default target.</summary>
    public static string LowerDefaultTarget(int copies) =>
        $"To accept fewer copies of all models, the founder can run `weightswarm network set --copies {copies}`. " +
        DescribeTarget("every model without its own target, including those added later", copies);

    /// <summary>Suggests removing a model from the catalogue, given its id in hex.</summary>
    public static string Withdraw(string modelId) =>
        "If the model is no longer wanted, the founder or whoever added it can remove it from the catalogue with " +
        $"`weightswarm withdraw {Shorten(modelId)}`. Its loss is then not reported, and what is left is not repaired";

    /// <summary>Suggests removing one attached commit from the catalogue, given its quoted NAME@COMMIT.</summary>
    internal static string WithdrawCommit(string commit) =>
        $"If it is no longer wanted, the founder or whoever added it can run `weightswarm withdraw {commit}`. " +
        "The model keeps its other commits, and this one is then neither reported nor repaired";

    /// <summary>Suggests counting each node as a location. Only the founder gets a command to paste.</summary>
    public static string CountEachNode(bool isFounder)
    {
        const string Command = "weightswarm network set --domains node";
        var action = isFounder ? $"count them separately: `{Command}`"
            : $"ask the network's founder to run \"{Command}\"";
        return $"If all the machines are in different places, {action}. Copies in one home would then count as " +
            "several, although they can be lost together";
    }

    /// <summary>Suggests counting former housemates as another location.</summary>
    internal static string Separate(IEnumerable<NodeId> nodes) =>
        "If a machine has moved permanently or was only visiting, run `weightswarm network separate " +
        $"{string.Join(' ', nodes.Select(node => node.ShortId))}`. If they still share a home, its copies would " +
        "then count as several, although they can be lost together";

    private static string FormatModel(CatalogueEntry model)
    {
        var name = $"{model.Model}@{Shorten(model.Revision)}";
        return ListCommits([model]) is [_, ..] commits ? $"{name} ({FormatCommits(commits)})" : name;
    }

    private static string DescribeTarget(string subject, int copies) =>
        $"The network then keeps only {copies} copies of {subject}";

    private static string Shorten(string model) =>
        model.Length > IdLength && model.All(char.IsAsciiHexDigit) ? model[..IdLength] : model;
}
