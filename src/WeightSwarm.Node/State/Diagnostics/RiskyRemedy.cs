using WeightSwarm.Core.Content.Models;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>
/// Words the advice to run a command that can lose data, always together with what would be lost. No other file may
/// suggest these commands. Callers name any harmless remedy first. Sentences have no final full stop.
/// </summary>
public static class RiskyRemedy
{
    /// <summary>The label of the buttons that end a handover without waiting.</summary>
    public const string ForceLabel = "Force it to finish now";

    /// <summary>The value of the <see cref="RemedyActionKind.Remove"/> that deletes all withdrawn models.</summary>
    public const string AllWithdrawn = "withdrawn";

    private const int IdLength = 12, MaxNamedCommits = 10;

    /// <summary>Suggests deleting this node's copy of a model.</summary>
    /// <param name="model">The model's full id in hex, or its quoted name.</param>
    /// <param name="otherCopies">The fewest online copies of any part on other nodes; null if unknown.</param>
    /// <param name="name">The model's name, for the button, which needs the full id.</param>
    public static RemedyList DeleteNow(string model, uint? otherCopies = null, string name = "it")
    {
        var loss = otherCopies switch
        {
            null => "may delete the last copy",
            0 => "deletes the only available copy of some data",
            { } copies => $"leaves as few as {Plural.Format(copies, "copy", "copies")}",
        };
        return SuggestDeletion([model], name, loss);
    }

    /// <summary>Suggests deleting this node's copies of models that no other node is known to keep in full.</summary>
    internal static RemedyList DeleteLastCopies(IReadOnlyList<CatalogueEntry> models) => SuggestDeletion(
        [.. models.Select(model => $"{model.ModelId}")], JoinNames(models),
        $"may delete the last copy of {FormatModels(models)}");

    /// <summary>Suggests deleting all withdrawn models from this node, or else from the nodes that are named.</summary>
    public static RemedyList DeleteWithdrawn(string? otherNodes = null)
    {
        const string Cost = "That may delete their last copies, and cannot be undone";
        var action = new RemedyAction(RemedyActionKind.Remove, "unshare --withdrawn", "Delete all withdrawn models")
        {
            Value = AllWithdrawn,
        };
        // Only a command that works on this node goes in backticks.
        if (otherNodes is not null)
            return $"Ask whoever runs {otherNodes} to delete the withdrawn models with \"{action.Command}\". {Cost}";
        return action.Suggest(command => $"To delete all withdrawn models from this node, run {command}. {Cost}", Cost);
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
    /// <param name="folders">Their donated folders; none for a drain.</param>
    /// <param name="otherCopies">The fewest online copies of any part on other nodes.</param>
    /// <param name="canImprove">Whether other nodes can still make more copies.</param>
    public static RemedyList SetDeadline(
        IReadOnlyList<string> handovers, IReadOnlyList<string> folders, int otherCopies, bool canImprove)
    {
        // The commands do not ask, so the hour is the owner's time to read what would be lost.
        var option = otherCopies == 0 || canImprove ? "--deadline 1h" : "--deadline 1s";
        var commands = string.Join(" and ", handovers.Select(handover => $"`weightswarm {handover} {option}`"));
        var cost = otherCopies == 0 ? "That can delete the only available copy of some data"
            : $"That can leave some data with {Plural.Format(otherCopies, "copy", "copies")}";
        if (canImprove) cost += ", so first let the other nodes finish copying";
        var action = new RemedyAction(RemedyActionKind.ForceHandover, $"{handovers[0]} {option}", ForceLabel)
        {
            Subjects = folders,
        };
        return action.Suggest(_ => $"To finish without waiting, run {commands}. {cost}", cost);
    }

    /// <summary>Suggests agreeing that a handover leaves one copy of some models.</summary>
    /// <param name="handover">The command that started it, which asks for the consent.</param>
    /// <param name="models">The models.</param>
    public static RemedyList LeaveOneCopy(string handover, IReadOnlyList<CatalogueEntry> models)
    {
        const string Cost = "one failed disk can then lose";
        var action = new RemedyAction(RemedyActionKind.LeaveOneCopy, handover, "Hand over and leave one copy")
        {
            Subjects = [.. models.Select(model => $"{model.ModelId}")],
        };
        return action.Suggest(
            command => $"To leave one copy, run {command} on a terminal and confirm; {Cost} {JoinNames(models)}",
            SentenceFormatter.Capitalise($"{Cost} {FormatModels(models)}"));
    }

    /// <summary>Suggests removing a model from the catalogue, given its id in hex.</summary>
    /// <remarks>A node that may not withdraw the model gets no button.</remarks>
    public static RemedyList Withdraw(string modelId, string name = "the model", bool canWithdraw = true)
    {
        const string Cost = "Its loss is then not reported, and what is left is not repaired";
        var action = new RemedyAction(RemedyActionKind.Withdraw, $"withdraw {Shorten(modelId)}", $"Withdraw {name}")
        {
            Subjects = [modelId],
        };
        return action.Suggest(
            command => "If the model is no longer wanted, the founder or whoever added it can remove it from the " +
                $"catalogue with {command}. {Cost}",
            $"If it is no longer wanted, remove it from the catalogue. {Cost}").WithButtonsIf(canWithdraw);
    }

    /// <summary>Suggests removing one attached commit from the catalogue, given its unquoted NAME@COMMIT.</summary>
    internal static RemedyList WithdrawCommit(string commit)
    {
        const string Cost = "The model keeps its other commits, and this one is then neither reported nor repaired";
        var action = new RemedyAction(
            RemedyActionKind.Withdraw, $"withdraw {ShellQuoting.Quote(commit)}", "Withdraw the commit")
        {
            Subjects = [commit],
        };
        return action.Suggest(
            command => $"If it is no longer wanted, the founder or whoever added it can run {command}. {Cost}", Cost);
    }

    /// <summary>Suggests removing all unreviewed commits. The button acts on the given ones, as ID@COMMIT.</summary>
    public static RemedyList WithdrawUnreviewed(IReadOnlyList<string> commits)
    {
        const string Cost = "The models keep their other commits, and these can no longer be restored";
        var action = new RemedyAction(RemedyActionKind.Withdraw, "withdraw --unreviewed", "Withdraw the commits")
        {
            Subjects = commits,
        };
        return action.Suggest(
            command => $"To remove them from the catalogue, run {command}. {Cost}. " +
                "`weightswarm withdraw --unreviewed --dry-run` lists them with the reasons",
            Cost);
    }

    /// <summary>Suggests counting each node as a location. Only the founder gets a command to paste.</summary>
    public static RemedyList CountEachNode(bool isFounder)
    {
        const string Condition = "all the machines are in different places";
        const string Cost = "Copies in one home would then count as several, although they can be lost together";
        var action = new RemedyAction(
            RemedyActionKind.CountEachNode, "network set --domains node", "Count each machine as a location");
        if (!isFounder) return $"If {Condition}, ask the network's founder to run \"{action.Command}\". {Cost}";
        return action.Suggest(
            command => $"If {Condition}, count them separately: {command}. {Cost}", $"Only if {Condition}. {Cost}");
    }

    /// <summary>Suggests counting former housemates as another location.</summary>
    internal static RemedyList Separate(IEnumerable<NodeId> nodes, string names = "it")
    {
        const string Condition = "a machine has moved permanently or was only visiting";
        const string Cost =
            "If they still share a home, its copies would then count as several, although they can be lost together";
        var ids = nodes.ToList();
        var action = new RemedyAction(
            RemedyActionKind.Separate, $"network separate {string.Join(' ', ids.Select(node => node.ShortId))}",
            $"Count {names} as a separate location")
        {
            Subjects = [.. ids.Select(node => $"{node}")],
        };
        return action.Suggest(command => $"If {Condition}, run {command}. {Cost}", $"Only if {Condition}. {Cost}");
    }

    private static RemedyList SuggestDeletion(IReadOnlyList<string> models, string names, string loss)
    {
        var cost = $"That {loss}, and cannot be undone";
        var action = new RemedyAction(
            RemedyActionKind.Remove, $"unshare {string.Join(' ', models.Select(Shorten))} --now",
            $"Delete {names} from this node")
        {
            Subjects = models,
        };
        return action.Suggest(command => $"To free the space without waiting, run {command}. {cost}", cost);
    }

    private static string JoinNames(IEnumerable<CatalogueEntry> models) =>
        SentenceFormatter.JoinFirst([.. models.Select(model => model.Model).Distinct()]);

    private static string FormatModel(CatalogueEntry model)
    {
        var name = $"{model.Model}@{Shorten(model.Revision)}";
        return ListCommits([model]) is [_, ..] commits ? $"{name} ({FormatCommits(commits)})" : name;
    }

    private static string Shorten(string model) =>
        model.Length > IdLength && model.All(char.IsAsciiHexDigit) ? model[..IdLength] : model;
}
