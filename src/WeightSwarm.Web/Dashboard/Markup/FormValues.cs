using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>The fields of a submitted form.</summary>
internal readonly record struct FormValues(IFormCollection Fields)
{
    public static FormValues None => new(FormCollection.Empty);

    /// <summary>
    /// Whether the form came from a script on this machine, rather than from a browser or a remote user.
    /// </summary>
    public bool IsFromLocalScript { get; init; }

    /// <summary>A field's text without surrounding white space; empty if the field is absent.</summary>
    public string this[string name] => GetExact(name).Trim();

    /// <summary>Returns a field's text unchanged, as needed for a folder, whose name may end with a space.</summary>
    public string GetExact(string name) => Fields[name].ToString();

    /// <summary>Returns the distinct values of a repeated field, such as a group of checkboxes.</summary>
    public List<string> GetAll(string name) => [.. Fields[name].Select(value => $"{value}".Trim()).Distinct()];

    public bool Has(string name) => Fields.ContainsKey(name);

    /// <summary>Returns the name of the hidden field that has the saved value which a field was shown with.</summary>
    public static string GetShownName(string name) => $"shown-{name}";

    /// <summary>
    /// Whether a field differs from the value that it was shown with. Saving any other field would undo a change that
    /// was made elsewhere since. A script's fields count as edited.
    /// </summary>
    public bool IsEdited(string name) =>
        Has(name) && (!Has(GetShownName(name)) || this[name] != this[GetShownName(name)]);
}
