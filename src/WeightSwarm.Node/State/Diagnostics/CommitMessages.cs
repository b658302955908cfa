using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.Planning.Counting;

namespace WeightSwarm.Node.State.Diagnostics;

/// <summary>
/// Words the state of attached commits and its remedies, for every report that shows one. Sentences have no final full
/// stop.
/// </summary>
public static class CommitMessages
{
    /// <summary>Rates a model, or its commit among <paramref name="named"/>, and explains the result.</summary>
    public static IEnumerable<string> Explain(
        PeerReachability reach, ModelView model, ImmutableArray<ModelCommit> named) =>
        ModelHealthReport.Enumerate(reach.WithView(reach.View with { Models = [model] }), named)
            .SelectMany(health => Explain(reach, health));

    /// <summary>Explains each commit that is lost, or that decides the model's risk and is not safe.</summary>
    public static IEnumerable<string> Explain(PeerReachability reach, ModelHealth health)
    {
        return health.Commits.Where(NeedsNote)
            .Select(commit => $"The commit {Describe(commit, reach.View)}. {SuggestRemedy(commit, reach)}");

        bool NeedsNote(CommitHealth commit)
        {
            var decidesRisk = commit.Group.IsMain || health.NamedCommit is not null;
            return decidesRisk ? commit.Risk != ModelLossRisk.Safe : commit.Risk == ModelLossRisk.Lost;
        }
    }

    /// <summary>Explains that a handover waits for some commits, at least one.</summary>
    public static string ExplainHandover(IReadOnlyList<ModelCommit> commits) =>
        "This node may have the last copy of " +
        $"{SentenceFormatter.JoinFirst([.. commits.Select(one => one.ShortName)])}, and is needed " +
        "until another node with the weights confirms its own. Such a node must be online and not paused. " +
        $"Resume one, or run `weightswarm pin {commits[0].ModelId.ToString()[..12]}` on another node";

    /// <summary>Describes a commit's copies, starting with its name.</summary>
    internal static string Describe(CommitHealth health, SwarmView view)
    {
        var (name, others) = (health.Commit.ShortName, health.Group.Commits.Length - 1);
        if (others > 0) name += $", like {Plural.Format(others, "earlier one")},";
        else if (health.Group.IsMain) name += ", which the name leads to,";
        return health.Risk == ModelLossRisk.Lost
            ? $"{name} is lost: no node has its small files. The weights are not affected"
            : $"{name} has {health.Counted} of {health.Model.GetTarget(view.Policy)} copies confirmed";
    }

    internal static RemedyList SuggestRemedy(CommitHealth health, PeerReachability reach, bool canWithdraw = true)
    {
        var commit = health.Commit;
        var recovery = SuggestFetch(commit)
            .Or(RiskyRemedy.WithdrawCommit($"{commit.Model}@{commit.Revision}").WithButtonsIf(canWithdraw));
        if (health.Risk == ModelLossRisk.Lost) return recovery;

        var online = health.Awaited.Select(reach.View.FindMember).OfType<NodeView>()
            .ToLookup(node => reach.IsOnline(node.Id));
        var hasSource = health.Group.Confirmed.Any(reach.IsOnline);
        // A node that lacks history reports no problem.
        var otherCause = commit.IsHistory ? "it may have no spare space for earlier commits"
            : "`weightswarm status` there shows why";
        List<RemedyList> steps = [];
        if (online[false].Any()) steps.Add($"It waits for {FormatNodes(online[false])} to come back online");
        if (online[true].Any() && hasSource)
            steps.Add($"It has yet to reach {FormatNodes(online[true])}. If a node is paused, run " +
                $"`weightswarm resume` there; otherwise {otherCause}");
        if (!hasSource || steps.Count == 0)
            steps.Add(health.Group.Confirmed.IsEmpty ? recovery : SuggestFetch(commit));
        return steps.Aggregate((all, step) => all.Or(step));
    }

    /// <summary>Says how to get the files of a commit that no online node supplies.</summary>
    internal static RemedyList SuggestFetch(ModelCommit commit)
    {
        const string Start = "Bring a node that has the commit online, or";
        // Adding a selection's commit would download all of its files.
        if (!ModelName.IsCommit(commit.Revision)) return $"{Start} add the same selection of its files again";
        return RemedyAction.Add($"{commit.Repository}@{commit.Revision}", "Get the commit from the hub").Suggest(
            command => $"{Start} get it from the hub with {command}", "Or bring a node that has the commit online");
    }

    private static string FormatNodes(IEnumerable<NodeView> nodes) =>
        SentenceFormatter.JoinFirst([.. nodes.Select(node => NodeName.Format(node.Name, node.Id.ShortId))]);
}
