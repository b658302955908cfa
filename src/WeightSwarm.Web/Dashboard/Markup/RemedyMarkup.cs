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
            return choice.Text.Length == 0 ? Html.None
                : Html.Of($"<li><p>{ShellCommandMarkup.Inline(SentenceFormatter.Capitalise(choice.Text))}.</p></li>");
        var note = choice.Note.Length == 0 ? Html.None
            : Html.Of($"""<p class="small">{ShellCommandMarkup.Plain(choice.Note)}.</p>""");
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
            RemedyActionKind.SetTarget => Link("/settings"),
            RemedyActionKind.AcceptSingleCopy => Post("single-copy"),
            RemedyActionKind.AcceptFewCopies => Post("few-copies"),
            RemedyActionKind.Resume => Post("resume"),
            RemedyActionKind.Donate => Post("review-donation"),
            RemedyActionKind.StopDonating => Post("review-take-back"),
            RemedyActionKind.TakeOver => Post("review-take-over"),
            RemedyActionKind.CancelHandover => Post("cancel-handover"),
            RemedyActionKind.ForceHandover => Post("review-handover"),
            RemedyActionKind.LeaveOneCopy => Post("leave-one-copy"),
            RemedyActionKind.Remove => Post("review-removal", subjectField: "model"),
            RemedyActionKind.Withdraw => Post("review-withdrawal"),
            RemedyActionKind.Add => Post("review-add"),
            RemedyActionKind.ShowModel => Link($"/models/{choice.Subjects[0]}"),
            RemedyActionKind.ShowModels => Link("/models"),
            RemedyActionKind.ShowMembers => Link("/members"),
            RemedyActionKind.ShowProposals => Link("/proposals"),
            RemedyActionKind.ShowJobs => Link("/add#jobs"),
            RemedyActionKind.ShowRules => Link($"/follow?rule={Uri.EscapeDataString(choice.Subjects[0])}"),
            RemedyActionKind.ShowLimits => Link("/limits"),
            RemedyActionKind.Verify => Post("verify"),
            RemedyActionKind.TestNotifications => Post("test-webhook"),
            RemedyActionKind.ReloadSettings => Post("reload-settings"),
            RemedyActionKind.RetryPublishing => Post("retry-publishing"),
            RemedyActionKind.StopPublishing => Post("stop-publishing"),
            RemedyActionKind.Relist => Post("offer"),
            RemedyActionKind.CancelJob => Post("cancel", subjectField: "model", valueField: "job"),
            RemedyActionKind.CheckRules => Post("check-rules"),
            RemedyActionKind.ResumeRule => Post("change-rule", subjectField: "source"),
            RemedyActionKind.SetRuleBudget => Post("change-rule", subjectField: "source", valueField: "budget"),
            RemedyActionKind.ExcludeFromRule => Post("change-rule", subjectField: "source", valueField: "exclude"),
            RemedyActionKind.Unfollow => Post("unfollow", subjectField: "source"),
            _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, "the action has no button"),
        };

        Html Link(string path) => DashboardActionControls.Owner.Link(path, choice.Label, command: "");

        Html Post(string route, string subjectField = SubjectField, string valueField = ValueField) =>
            DashboardActionControls.Owner.Form(route, choice.Label, command: "", Html.Of($"""
                {Html.Each(choice.Subjects, subject => DashboardActionControls.Hidden(subjectField, subject))}
                {DashboardActionControls.Hidden(valueField, choice.Value)}
                """));
    }
}
