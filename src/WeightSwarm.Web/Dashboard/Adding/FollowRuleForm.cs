using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>Renders and parses the fields for the options of a new or an existing follow rule.</summary>
internal static class FollowRuleForm
{
    private const string StopExcludingField = "stop-excluding";

    private static readonly FormField _budget = new("budget", "Budget for all its models", "5TB");
    private static readonly FormField _maxSize = new("max-size", "Largest model", "250GB");
    private static readonly FormField _minLikes = new("min-likes", "Minimum likes", "10");
    private static readonly FormField _copies = new("copies", "Copies of each model", "3");
    private static readonly FormField _licences =
        new("licence", "Accepted licences, separated by commas", "default, llama*");
    private static readonly FormField _exclude =
        new("exclude", "Names to exclude, separated by commas", "*-GGUF, *-AWQ");
    private static readonly FormField[] _fields = [_budget, _maxSize, _minLikes, _copies, _licences, _exclude];

    /// <summary>Renders the fields with the current options, except those that a rejected form has edited.</summary>
    public static Html Render(FollowOptions current, FormValues typed) => Html.Of($"""
        <p class="small">The following fields are optional.</p>
        {_budget.Render(typed, FormatSize(current.BudgetBytes))}
        {_maxSize.Render(typed, FormatSize(current.MaxModelBytes))}
        {_minLikes.Render(typed, FormatCount(current.MinLikes))}
        {_copies.Render(typed, FormatCount(current.Copies))}
        {_licences.Render(typed, string.Join(", ", current.Licences))}
        {_exclude.Render(typed)}
        {Html.Each(current.Exclude, pattern => Html.Of($"""
            <label class="choice" data-key="{pattern}"><input type="checkbox" name="{StopExcludingField}"
                value="{pattern}"{(typed.GetAll(StopExcludingField).Contains(pattern) ? " checked" : "")}><span
                >Stop excluding {pattern}</span></label>
            """))}
        """);

    /// <summary>Renders the edited values as hidden fields, for the form that confirms them.</summary>
    public static Html RenderHidden(FormValues form) => Html.Of($"""
        {Html.Each(
            _fields.Where(field => form.IsEdited(field.Name)),
            field => DashboardActionControls.Hidden(field.Name, form[field.Name]))}
        {ConfirmationPage.RenderSubjects(form.GetAll(StopExcludingField), StopExcludingField)}
        """);

    /// <summary>Returns the options that were edited. A field that was emptied restores its default.</summary>
    /// <exception cref="CommandException">A size or number is invalid.</exception>
    public static FollowOptions ReadEdits(FormValues form)
    {
        var options = new FollowOptions
        {
            Exclude = { form[_exclude.Name] },
            StopExcluding = { form.GetAll(StopExcludingField) },
        };
        if (form.IsEdited(_budget.Name)) options.BudgetBytes = _budget.ReadSize(form);
        if (form.IsEdited(_maxSize.Name)) options.MaxModelBytes = _maxSize.ReadSize(form);
        if (form.IsEdited(_minLikes.Name)) options.MinLikes = _minLikes.ReadCount(form);
        if (form.IsEdited(_copies.Name)) options.Copies = _copies.ReadCount(form);
        options.DefaultCopies = form.IsEdited(_copies.Name) && options.Copies == 0;
        if (form.IsEdited(_licences.Name))
            options.Licences.Add(form[_licences.Name] is { Length: > 0 } licences ? licences : "default");
        return options;
    }

    private static string FormatSize(ulong bytes) => bytes == 0 ? "" : ByteSize.FormatExact((long)bytes);

    private static string FormatCount(uint count) => count == 0 ? "" : $"{count}";
}
