using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>Renders shell commands as HTML that the user can copy.</summary>
internal static class ShellCommandMarkup
{
    /// <summary>Renders a sentence, turning text in backticks into copyable code.</summary>
    public static Html Inline(string sentence) => Render(sentence, RenderCode);

    /// <summary>Like <see cref="Inline"/> without copy buttons, for a description that may quote others.</summary>
    public static Html Plain(string sentence) => Render(sentence, code => Html.Of($"<code>{code}</code>"));

    /// <summary>Renders a command's error or note as a sentence, which names fields instead of options.</summary>
    public static Html Sentence(string message) =>
        Inline($"{SentenceFormatter.Capitalise(FieldLabels.ReplaceOptions(message)).TrimEnd('.')}.");

    /// <summary>Renders a command's notes and warnings, one paragraph each.</summary>
    public static Html Notes(IEnumerable<string> notes) =>
        Html.Each(notes, note => Html.Of($"""<p class="why">{Sentence(note)}</p>"""));

    public static Html Line(string command) => Html.Of($"""<p class="command">{RenderCode(command)}</p>""");

    private static Html Render(string sentence, Func<string, Html> renderCode) => Html.Each(
        sentence.Split('`').Index(), part => part.Index % 2 == 1 ? renderCode(part.Item) : Html.Of($"{part.Item}"));

    /// <summary>Renders a command with a copy button, which is visible only if the page's JavaScript runs.</summary>
    private static Html RenderCode(string command)
    {
        if (ServiceSandbox.IsService && ServiceSandbox.NeedsRoot(command)) command = $"sudo {command}";
        return Html.Of($"""
            <span class="code"><code>{command}</code><button type="button" class="copy" aria-label="Copy"><svg
                width="14" height="14" aria-hidden="true"><path
                d="M5 5h7.5v7.5H5zM3 9H1.5V1.5H9V3"/></svg></button></span>
            """);
    }
}
