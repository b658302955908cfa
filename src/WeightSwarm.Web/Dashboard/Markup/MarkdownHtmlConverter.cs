using System.Text.RegularExpressions;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>
/// Reduces the untrusted HTML blocks of a Markdown text to paragraphs and tables, in linear time. No markup is copied:
/// text is escaped, and every tag is written here. A table may span several blocks.
/// </summary>
internal sealed partial class MarkdownHtmlConverter
{
    private const int MaxOpenElements = 12;

    private static readonly string[] _hidden = ["script", "style", "svg", "template"];
    private static readonly string[] _blocks =
    [
        "p", "div", "br", "hr", "li", "dt", "dd", "h1", "h2", "h3", "h4", "h5", "h6", "summary", "blockquote", "pre",
        "center", "caption", "figcaption",
    ];

    private readonly StringBuilder _output = new();
    private readonly Stack<string> _open = new();

    public bool IsInTable => _open.Contains("table");

    private string Innermost => _open.TryPeek(out var name) ? name : "";

    /// <summary>Converts the next block. Tables stay open until their end tag or <see cref="Finish"/>.</summary>
    public string Convert(string html)
    {
        for (var at = 0; at < html.Length;)
        {
            var tag = TagRegex().Match(html, at);
            WriteText(html[at..(tag.Success ? tag.Index : html.Length)]);
            if (!tag.Success) break;
            var (name, isEnd) = (tag.Groups["name"].Value.ToLowerInvariant(), tag.Groups["end"].Success);
            at = tag.Index + tag.Length;
            if (tag.Value == "<!--") at = Skip(html, at, "-->");
            else if (_hidden.Contains(name) && !isEnd) at = Skip(html, at, $"</{name}>");
            else WriteTag(name, isEnd, tag.Value);
        }
        CloseParagraph();
        return TakeOutput();
    }

    /// <summary>Returns the end tags of all open elements.</summary>
    public string Finish()
    {
        CloseUntil("");
        return TakeOutput();
    }

    private static int Skip(string html, int from, string end) =>
        html.IndexOf(end, from, StringComparison.OrdinalIgnoreCase) is >= 0 and var at ? at + end.Length : html.Length;

    private void WriteTag(string name, bool isEnd, string tag)
    {
        switch (name)
        {
            case "table" when !isEnd && _open.Count < MaxOpenElements:
                CloseParagraph();
                if (Innermost is "table" or "tr") OpenCell("td", "");
                Open("table");
                break;
            case "table" when isEnd && IsInTable:
                CloseUntil("table");
                Close();
                break;
            case "tr" or "caption" when IsInTable:
                CloseUntil("table");
                if (!isEnd) Open(name);
                break;
            case "td" or "th" when !isEnd && IsInTable:
                OpenCell(name, string.Concat(SpanRegex().Matches(tag).Take(2)
                    .Select(span => $" {span.Groups[1].Value.ToLowerInvariant()}=\"{span.Groups[2].Value}\"")));
                break;
            case "img":
                WriteText(AltRegex().Match(tag).Groups[1].Value + " ");
                break;
            case "td" or "th":
            case var _ when _blocks.Contains(name):
                CloseParagraph();
                if (name == "pre" && !isEnd && Innermost is not ("table" or "tr")) Open("pre");
                break;
        }
    }

    private void WriteText(string text)
    {
        if (Innermost is not ("p" or "pre"))
        {
            if (string.IsNullOrWhiteSpace(text)) return;
            if (Innermost is "table" or "tr") OpenCell("td", "");
            Open("p");
        }
        _output.Append(WebUtility.HtmlEncode(WebUtility.HtmlDecode(text)));
    }

    private void OpenCell(string name, string attributes)
    {
        CloseUntil("tr", "table");
        if (Innermost == "table") Open("tr");
        Open(name, attributes);
    }

    private void Open(string name, string attributes = "")
    {
        _open.Push(name);
        _output.Append('<').Append(name).Append(attributes).Append('>');
    }

    private void CloseParagraph()
    {
        if (Innermost is "p" or "pre") Close();
    }

    private void CloseUntil(params string[] names)
    {
        while (!names.Contains(Innermost)) Close();
    }

    private void Close() => _output.Append("</").Append(_open.Pop()).Append('>');

    private string TakeOutput()
    {
        var html = _output.ToString();
        _output.Clear();
        return html;
    }

    [GeneratedRegex("<!--|<(?<end>/)?(?<name>(?>[a-zA-Z!?][a-zA-Z0-9]*))(?>[^<>]*)>")]
    private static partial Regex TagRegex();

    [GeneratedRegex("""\s(colspan|rowspan)=["']?([1-9][0-9]?)""", RegexOptions.IgnoreCase)]
    private static partial Regex SpanRegex();

    [GeneratedRegex("""\salt="([^"]*)""", RegexOptions.IgnoreCase)]
    private static partial Regex AltRegex();
}
