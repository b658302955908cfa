using WeightSwarm.Import.Hubs;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;
using WeightSwarm.Web.Dashboard.Markup;

namespace WeightSwarm.Web.Dashboard.Adding;

/// <summary>Renders and parses the "Add a model" form.</summary>
internal static class AddModelForm
{
    private static readonly string[] _fields = ["model", "files", "licence", "copies"];
    private static readonly string[] _publicPages =
        ["https://huggingface.co/", "https://www.huggingface.co/", "https://hf.co/", "hf://"];

    public static Html Render(DashboardActionControls controls, FormValues form) => controls.Form(
        "look-up", "Look up", "weightswarm add ORG/MODEL", Html.Of($"""
        {DashboardActionControls.Field("model", "Name on Hugging Face", form["model"], "ORG/MODEL")}
        <details id="add-options"{(form.Has("model") ? Html.Of($" open") : Html.None)}><summary>Options</summary>
        {DashboardActionControls.OptionalField(
            "files", "Only these files, separated by commas", form["files"], "*.safetensors, *.json")}
        {DashboardActionControls.OptionalField(
            "licence", "Licence, if the model does not specify one", form["licence"], "Apache-2.0")}
        </details>
        """));

    /// <summary>Renders the submitted values as hidden fields, for the form that confirms them.</summary>
    public static Html RenderHidden(FormValues form) =>
        Html.Each(_fields, name => DashboardActionControls.Hidden(name, form[name]));

    /// <summary>
    /// Converts the submitted form to a request to add a model from the Hugging Face server or mirror <c>hub</c>.
    /// Rejects other servers and local paths.
    /// </summary>
    /// <exception cref="CommandException">The text is neither a model's name nor its page on Hugging Face.</exception>
    public static AddRequest ToRequest(FormValues form, Uri hub)
    {
        var model = form["model"];
        if ((model.Contains("://", StringComparison.Ordinal) && !_publicPages.Append(hub.AbsoluteUri)
                .Any(root => model.StartsWith(root, StringComparison.OrdinalIgnoreCase)))
            || !HubReferenceDetector.IsModelReference(model))
            throw new CommandException(
                ErrorCode.BadName,
                $"'{UrlPasswordRedactor.Mask(model)}' is not a model on {hub.Host}: write ORG/MODEL, or paste " +
                "the address of its page. Folders, torrents and other servers can be added only with " +
                "`weightswarm add`");
        var files = form["files"].Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return new AddRequest
        {
            Licence = form["licence"],
            Copies = uint.TryParse(form["copies"], CultureInfo.InvariantCulture, out var copies) ? copies : 0,
            FromHub = new HubSource { Model = model, Hub = hub.AbsoluteUri, Files = { files } },
        };
    }
}
