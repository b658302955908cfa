using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.Api.Dashboard.Markup;
using WeightSwarm.Node.Monitoring.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Node.Api.Dashboard.Sections;

/// <summary>Renders the overview's headline: whether anything needs the owner's attention.</summary>
internal static class AnswerSection
{
    private const string Note = "note", Danger = "danger";

    /// <summary>Returns the headline, which gives the number of problems that need attention.</summary>
    public static string Title(StatusReply node) => (node.Network, NeedOwner(node).Count) switch
    {
        (null, _) => "Welcome",
        (_, 0) => "No problems",
        (_, 1) => "1 problem needs attention",
        var (_, count) => $"{count} problems need attention",
    };

    /// <param name="node">The result of <c>status</c>.</param>
    /// <param name="models">The result of <c>health</c>.</param>
    /// <param name="change">The controls available to the user.</param>
    /// <param name="now">The local time.</param>
    public static Html Of(StatusReply node, HealthReply models, Change change, DateTimeOffset now)
    {
        var needs = NeedOwner(node);
        var notes = node.Troubles.Where(trouble => trouble.Gravity == Note).ToList();
        var mood = needs.Count == 0 ? "well" : needs.Any(need => need[0].Gravity == Danger) ? "danger" : "care";
        return Html.Of($"""
            <section class="answer split {mood}" aria-labelledby="answer">
            <div>
            <h1 id="answer"><span role="status">{Title(node)}{Named(needs)}</span></h1>
            <p class="lead">{Service(node)}</p>
            {(needs.Count == 0 ? Html.None : Html.Of($"""
                <ol class="troubles">{Html.Each(needs, need => Of(need, change, now))}</ol>
                """))}
            {(notes.Count == 0 ? Html.None : Html.Of($"""
                <details id="notes"><summary>Good to know ({notes.Count})</summary>
                <ul class="troubles">{Html.Each(notes, note => Of([note], change, now))}</ul></details>
                """))}
            </div>
            {(node.Network is null ? Html.None : HiveDrawing.Of(Risks(node, models)))}
            </section>
            """);
    }

    /// <summary>Returns the problems that need attention. The getting-started steps have their own section.</summary>
    private static IReadOnlyList<IReadOnlyList<TroubleInfo>> NeedOwner(StatusReply node) =>
        OwnersNeeds.Of(node.Troubles.Where(trouble => trouble.Name != TroubleKinds.NoNetwork.Name));

    /// <summary>Renders the problem summaries, worded as in the first line of <c>status</c>.</summary>
    private static Html Named(IReadOnlyList<IReadOnlyList<TroubleInfo>> needs)
    {
        var briefs = needs.Select(need => need[0].Brief).Where(brief => brief.Length > 0).ToList();
        return briefs.Count == 0 ? Html.None : Html.Of($" <small>{Sentence.Of(Sentence.Some(briefs))}</small>");
    }

    /// <summary>Describes what this node contributes.</summary>
    private static string Service(StatusReply node)
    {
        if (node.Network is null) return "Help keep open models alive in three steps.";
        if (node is { ModelsHeld: 0, Unlisted.Count: > 0 }) return "This node holds no catalogued model.";
        if (node.ModelsHeld == 0)
            return "This node holds no models yet. It will fetch one as soon as a model needs a copy.";
        return $"You keep {Plural.Format(node.ModelsHeld, "model")} alive. {LastCopyWords.Of(node)}".TrimEnd();
    }

    private static List<string> Risks(StatusReply node, HealthReply models)
    {
        var held = node.Reads.Select(read => read.InfoHashV2).ToHashSet();
        return [.. models.Models.Where(model => held.Contains(model.InfoHashV2)).Select(ModelsSection.RiskOf)
            .OrderBy(ModelsSection.OrderOf)];
    }

    private static Html Of(IReadOnlyList<TroubleInfo> need, Change change, DateTimeOffset now)
    {
        var first = need[0];
        return Html.Of($"""
            <li class="{first.Gravity}" data-key="{first.Name} {first.About}">
            <p class="what">{string.Join(' ', need.Select(trouble => $"{trouble.Text}."))}</p>
            <p class="remedy">{Commands.In(first.Remedy.Length == 0 ? "" : $"{first.Remedy}.")}</p>
            {(change.IsOwner ? Button(first, change) : Html.None)}
            <p class="since">{(first.SinceMs == 0 ? "" : $"First seen {Say.Ago(first.SinceMs, now)}")}</p>
            </li>
            """);
    }

    /// <summary>Renders a button for problems that one click can fix.</summary>
    private static Html Button(TroubleInfo trouble, Change change) =>
        trouble.Command == "weightswarm invite" ? change.Button("invite", "Create an invite", trouble.Command)
        : trouble.Name == TroubleKinds.Paused.Name && trouble.About == "owner"
            ? change.Button("resume", "Resume now", trouble.Command)
        : Html.None;
}
