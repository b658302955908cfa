using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.V1;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>Renders the choices of a remedy: buttons for the owner, and commands for everyone else.</summary>
internal static class RemedyMarkup
{
    /// <summary>The form fields for an action's subjects and its value.</summary>
    public const string SubjectField = "subject", ValueField = "value";

    public static Html Render(IEnumerable<RemedyChoiceInfo> choices, DashboardActionControls controls) =>
        Html.Of($"""<ul class="choices">{Html.Each(choices, choice => RenderChoice(choice, controls))}</ul>""");

    private static Html RenderChoice(RemedyChoiceInfo choice, DashboardActionControls controls)
    {
        if (!controls.IsOwner || EnumNames.Parse<RemedyActionKind>(choice.Action) is not { } kind)
            return Html.Of($"<li>{ShellCommandMarkup.Inline(SentenceFormatter.Capitalise(choice.Text))}.</li>");
        var note = choice.Note.Length == 0 ? Html.None : Html.Of($"""<p class="small">{choice.Note}.</p>""");
        return Html.Of($"""<li data-action="{choice.Action}">{RenderButton(kind, choice)}{note}</li>""");
    }

    // A route that starts with "review" changes nothing. It shows what would happen, and asks.
    private static Html RenderButton(RemedyActionKind kind, RemedyChoiceInfo choice)
    {
        return kind switch
        {
            RemedyActionKind.Invite => Post("invite"),
            RemedyActionKind.ChangeNetwork => Link("/network"),
            RemedyActionKind.Approve => Post("review-approval"),
            RemedyActionKind.Separate => Post("review-separation"),
            RemedyActionKind.CountEachNode => Post("review-locations"),
            RemedyActionKind.SetCopies => Post("review-copies"),
            RemedyActionKind.AcceptSingleCopy => Post("single-copy"),
            RemedyActionKind.AcceptFewCopies => Post("few-copies"),
            RemedyActionKind.Resume => Post("resume"),
            RemedyActionKind.Donate => Post("review-donation"),
            RemedyActionKind.StopDonating => Post("review-take-back"),
            RemedyActionKind.TakeOver => Post("review-take-over"),
            RemedyActionKind.CancelHandover => Post("cancel-handover"),
            RemedyActionKind.ForceHandover => Post("review-handover"),
            RemedyActionKind.Remove => Post("review-removal", subjectField: "model"),
            RemedyActionKind.Withdraw => Post("review-withdrawal"),
            RemedyActionKind.Add => Post("review-add"),
            RemedyActionKind.ShowModel => Link($"/models/{choice.Subjects[0]}"),
            RemedyActionKind.ShowModels => Link("/models"),
            RemedyActionKind.ShowMembers => Link("/members"),
            RemedyActionKind.ShowProposals => Link("/proposals"),
            _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "the action has no button"),
        };

        Html Link(string path) => DashboardActionControls.Owner.Link(path, choice.Label, command: "");

        Html Post(string route, string subjectField = SubjectField) =>
            DashboardActionControls.Owner.Form(route, choice.Label, command: "", Html.Of($"""
                {Html.Each(choice.Subjects, subject => DashboardActionControls.Hidden(subjectField, subject))}
                {DashboardActionControls.Hidden(ValueField, choice.Value)}
                """));
    }
}
