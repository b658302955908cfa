using WeightSwarm.Platform.Runtime;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard;

/// <summary>Renders a page that says what an action would do, with one button that carries it out.</summary>
internal static class ConfirmationPage
{
    /// <summary>Renders the page. The hidden <paramref name="fields"/> are posted to /do/ACTION.</summary>
    public static DashboardPage Render(string question, Html effects, string action, string label, Html fields) =>
        new(question, Html.Of($"""
            <h1 class="title">{question}</h1>
            <div class="stack">
            {Html.Card("effects", "What happens", "", $"""
                {effects}
                {DashboardActionControls.Owner.Form(action, label, command: "", fields)}
                """)}
            <p><a href="/">Cancel</a></p>
            </div>
            """));

    /// <summary>Returns the values of a repeated field that names what to act on.</summary>
    /// <exception cref="CommandException">There is none.</exception>
    public static List<string> RequireSubjects(FormValues form, string field = RemedyMarkup.SubjectField)
    {
        var subjects = form.GetAll(field);
        return subjects.Count > 0 ? subjects
            : throw new CommandException(ErrorCode.Usage, "nothing is selected: reload the page");
    }

    public static Html RenderSubjects(IEnumerable<string> subjects, string field = RemedyMarkup.SubjectField) =>
        Html.Each(subjects, subject => DashboardActionControls.Hidden(field, subject));
}
