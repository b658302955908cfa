namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>
/// Renders controls for changing the node: buttons for users signed in through <c>weightswarm open</c>, and the
/// equivalent commands for everyone else.
/// </summary>
/// <param name="IsOwner">Whether the user is signed in.</param>
internal readonly record struct DashboardActionControls(bool IsOwner)
{
    /// <summary>Controls for a signed-in user. Used in responses to forms, which only such a user can submit.</summary>
    public static DashboardActionControls Owner => new(IsOwner: true);

    /// <summary>Renders a button that posts to /do/ACTION, or the CLI command if the user is not signed in.</summary>
    public Html Button(string action, string label, string command) => Form(action, label, command, Html.None);

    /// <summary>Renders fields and a submit button, or the CLI command if the user is not signed in.</summary>
    public Html Form(string action, string label, string command, Html fields) =>
        !IsOwner ? ShellCommandMarkup.Line(command)
        : Html.Of($"""
            <form method="post" action="/do/{action}">{fields}<button>{label}</button></form>
            """);

    /// <summary>Renders the checkbox and counter that page.js connects to a form's "pick" checkboxes.</summary>
    public static Html SelectAll { get; } = Html.Of($"""
        <label class="choice scripted"><input type="checkbox" class="pick-all" aria-label="Select all"><span
            class="picked small">Select all</span></label>
        """);

    public static Html Hidden(string name, string value) =>
        Html.Of($"""<input type="hidden" name="{name}" value="{value}">""");

    /// <summary>Renders a labelled text field with an initial value and an example as its placeholder.</summary>
    public static Html Field(string name, string label, string value = "", string example = "") => Html.Of($"""
        <label>{label}<input name="{name}" value="{value}" placeholder="{example}" autocomplete="off"
            spellcheck="false" required></label>
        """);

    public static Html OptionalField(string name, string label, string value, string example) => Html.Of($"""
        <label>{label}<input name="{name}" value="{value}" placeholder="{example}" autocomplete="off"
            spellcheck="false"></label>
        """);

    /// <summary>
    /// Renders a field for a value that is <paramref name="saved"/>, for use with <see cref="FormValues.IsEdited"/>.
    /// After an error it keeps what was <paramref name="typed"/>, but only if that was an edit.
    /// </summary>
    public static Html SavedField(string name, string label, string saved, FormValues typed, string example = "") =>
        Html.Of($"""
            {OptionalField(name, label, typed.IsEdited(name) ? typed[name] : saved, example)}
            {Hidden(FormValues.GetShownName(name), saved)}
            """);

    public static Html Checkbox(string name, string label, bool isTicked = false) => Html.Of($"""
        <label class="choice"><input type="checkbox" name="{name}"{(isTicked ? " checked" : "")}><span
            >{label}</span></label>
        """);

    /// <summary>Renders a link to a form for a signed-in user, or the equivalent CLI command for anyone else.</summary>
    public Html Link(string path, string label, string command) => !IsOwner ? ShellCommandMarkup.Line(command)
        : Html.Of($"""<p class="go"><a class="button" href="{path}">{label}</a></p>""");
}
