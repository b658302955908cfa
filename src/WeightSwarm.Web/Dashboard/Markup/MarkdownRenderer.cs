using Markdig;
using Markdig.Extensions.Tables;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>
/// Renders untrusted Markdown below a second-level heading. Front matter and raw HTML are dropped, an image becomes its
/// description, and only absolute HTTP links remain links.
/// </summary>
internal static class MarkdownRenderer
{
    private const int HeadingOffset = 2, LastHeadingLevel = 6;

    // Parsing takes quadratic time for some texts.
    private const int MaxLength = 64 << 10;

    // A short text can repeat one long link by reference, or have short rows padded to the width of a long one.
    private const int MaxLinkCharacters = 256 << 10, MaxTableCells = 200_000;

    private static readonly MarkdownPipeline _plain = new MarkdownPipelineBuilder().UseYamlFrontMatter().Build(),
        _withTables = new MarkdownPipelineBuilder().UseYamlFrontMatter().UsePipeTables().Build();

    /// <summary>Renders up to 65,536 characters of a text. Returns nothing if it is nested too deeply.</summary>
    public static string Render(string text)
    {
        text = text[..Math.Min(text.Length, MaxLength)].TrimStart('\uFEFF');
        var lines = text.Split('\n', '\r');
        var pipeline = (long)lines.Length * lines.Max(line => line.Count('|')) <= MaxTableCells ? _withTables : _plain;
        try
        {
            var document = Markdown.Parse(text, pipeline);
            Restrict(document);
            return document.ToHtml(pipeline);
        }
        catch (ArgumentException)
        {
            return "";
        }
    }

    private static void Restrict(MarkdownDocument document)
    {
        var linkCharacters = 0L;
        foreach (var node in document.Descendants().ToList())
            switch (node)
            {
                case HtmlBlock block:
                    block.Parent?.Remove(block);
                    break;
                case HtmlInline tag:
                    tag.Remove();
                    break;
                case HeadingBlock heading:
                    heading.Level = Math.Min(heading.Level + HeadingOffset, LastHeadingLevel);
                    break;
                case Table table:
                    // Alignment needs a style attribute, which the page's security policy forbids.
                    foreach (var column in table.ColumnDefinitions) column.Alignment = null;
                    break;
                case AutolinkInline link when !KeepLink(link, link.Url):
                    link.ReplaceBy(new LiteralInline(link.Url));
                    break;
                case LinkInline link when link.IsImage || !KeepLink(link, link.Url):
                    link.MoveChildrenAfter(link);
                    link.Remove();
                    break;
                case LinkInline link:
                    link.Title = null;
                    break;
            }

        bool KeepLink(Inline link, string? url)
        {
            if (url is null || (linkCharacters += url.Length) > MaxLinkCharacters
                || !url.StartsWith("https://", StringComparison.Ordinal)
                    && !url.StartsWith("http://", StringComparison.Ordinal))
                return false;
            link.GetAttributes().AddProperty("rel", "nofollow noreferrer ugc");
            return true;
        }
    }
}
