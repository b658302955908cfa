using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace WeightSwarm.IntegrationTests.Web;

/// <summary>
/// A dashboard page, or a part of one, in a browser without JavaScript. A page with a raw backtick fails the test.
/// </summary>
internal sealed class WebPage(WebUser user, string path, int status, XElement content)
{
    /// <summary>The path after redirects, without the session's prefix.</summary>
    public string Path => path;

    public int Status => status;

    public string Text => content.GetText();

    /// <summary>The value of a field that <see cref="Find"/> returned.</summary>
    public string Value => content.GetAttribute("value") ?? "";

    /// <summary>Loads a page, or posts a form to it, and follows redirects.</summary>
    public static async Task<WebPage> LoadAsync(WebUser user, string path, HttpContent? form = null)
    {
        // Without this header, the dashboard answers as it does to a script.
        user.Headers.TryAdd("Sec-Fetch-Site", "same-origin");
        if (path.StartsWith(user.Scope, StringComparison.Ordinal)) path = path[user.Scope.Length..];
        var reply = await user.SendAsync(form is null ? HttpMethod.Get : HttpMethod.Post, path, form);
        if (reply.Location.Length > 0) return await LoadAsync(user, reply.Location);

        var document = HtmlTree.Parse(reply.Body);
        var page = new WebPage(user, path, reply.Status, document.Descendants("main").FirstOrDefault() ?? document);
        if (document.Value.Contains('`')) Assert.Fail($"a raw backtick in {page}");
        return page;
    }

    /// <summary>Asserts that the page reports no error.</summary>
    public WebPage Succeeded()
    {
        if (status != 200) Assert.Fail(ToString());
        return this;
    }

    /// <summary>Returns the first element with this attribute value; null if there is none.</summary>
    public WebPage? Find(string attribute, string value) =>
        content.Descendants().FirstOrDefault(element => element.GetAttribute(attribute) == value) is { } found
            ? new WebPage(user, path, status, found) : null;

    /// <summary>Whether a button or link has a label that matches the pattern, ignoring case.</summary>
    public bool HasButton(string label) => FindButton(label) is not null;

    /// <summary>Presses the first form's button, as <see cref="PressAsync"/> does.</summary>
    public Task<WebPage> ConfirmAsync(params (string Name, string Value)[] typed) =>
        SubmitAsync(GetSubmitButtons().FirstOrDefault(), "a form", typed);

    /// <summary>Presses the first matching button, or else follows such a link. Ticks required checkboxes.</summary>
    /// <param name="label">A regular expression, matched ignoring case.</param>
    /// <param name="typed">The values of visible fields. For a checkbox or radio button, the value to select.</param>
    public Task<WebPage> PressAsync(string label, params (string Name, string Value)[] typed)
    {
        var button = FindButton(label);
        return button?.GetAttribute("href") is { } link
            ? LoadAsync(user, link) : SubmitAsync(button, $"the button '{label}'", typed);
    }

    public override string ToString() => $"{path} ({status}): {Text}";

    private IEnumerable<XElement> GetSubmitButtons() =>
        content.Descendants("form").Descendants("button").Where(button => button.GetAttribute("type") != "button");

    private XElement? FindButton(string label) => GetSubmitButtons().Concat(content.Descendants("a"))
        .FirstOrDefault(button => Regex.IsMatch(button.GetText(), label, RegexOptions.IgnoreCase));

    private async Task<WebPage> SubmitAsync(XElement? button, string sought, (string Name, string Value)[] typed)
    {
        Assert.True(button is not null, $"cannot find {sought} in {this}");
        var form = button.Ancestors("form").First();
        var values = new List<(string Name, string Value)>();
        var required = new List<string>();
        foreach (var field in form.Descendants().Where(field => field.Name.LocalName != "button" || field == button))
        {
            if (field.GetAttribute("name") is not { } name) continue;
            if (field.GetAttribute("required") is not null) required.Add(name);
            string[] entered = [.. typed.Where(one => one.Name == name).Select(one => one.Value)];
            if (GetValue(field, entered) is { } value) values.Add((name, value));
        }
        if (typed.Except(values).ToList() is [var unused, ..]) Assert.Fail($"cannot enter {unused} in {this}");
        required.RemoveAll(name => values.Any(one => one.Name == name && one.Value.Length > 0));
        if (required is [var empty, ..]) Assert.Fail($"the required field '{empty}' is empty in {this}");

        var action = button.GetAttribute("formaction") ?? form.GetAttribute("action") ?? path;
        using var body = new FormUrlEncodedContent(values.Select(one => KeyValuePair.Create(one.Name, one.Value)));
        return form.GetAttribute("method") == "post" ? await LoadAsync(user, action, body)
            : await LoadAsync(user, $"{action}?{await body.ReadAsStringAsync()}");
    }

    /// <summary>Returns the value that a browser would send for a field; null for none.</summary>
    private static string? GetValue(XElement field, string[] entered)
    {
        var (type, value) = (field.GetAttribute("type"), field.GetAttribute("value"));
        if (type == "hidden") return value;
        if (type is not ("checkbox" or "radio")) return entered.FirstOrDefault() ?? value ?? field.Value;

        value ??= "on";
        var isConsent = type == "checkbox" && field.GetAttribute("required") is not null;
        var isSelected = entered.Length > 0 ? entered.Contains(value) : field.GetAttribute("checked") is not null;
        return isSelected || isConsent ? value : null;
    }
}
