using Markdig;
using Markdig.Extensions.Tables;
using Markdig.Helpers;
using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>
/// Renders untrusted Markdown below a second-level heading. Front matter is dropped, raw HTML is reduced to its text
/// and tables, an image becomes its description, and only absolute HTTP links remain links.
/// </summary>
internal static class MarkdownRenderer
{
    private const int HeadingOffset = 2, LastHeadingLevel = 6;

    private const int MaxLength = 64 << 10, MaxSteps = 150_000_000;

    // A short text can repeat one long link by reference, or have short rows padded to the width of a long one.
    private const int MaxLinkCharacters = 256 << 10, MaxTableCells = 200_000;

    private static readonly MarkdownPipeline _plain = new MarkdownPipelineBuilder().UseYamlFrontMatter().Build(),
        _withTables = new MarkdownPipelineBuilder().UseYamlFrontMatter().UsePipeTables().Build();

    /// <summary>Renders up to 65,536 characters of a text. One that is too complex is shown as it is.</summary>
    public static string Render(string text)
    {
        text = text[..Math.Min(text.Length, MaxLength)];
        var lines = text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None);
        if (MarkdownCost.Estimate(lines) > MaxSteps) return RenderPlain(text);
        var pipeline = (long)lines.Length * lines.Max(line => line.Count('|')) <= MaxTableCells ? _withTables : _plain;
        try
        {
            var document = Markdown.Parse(text, pipeline);
            Restrict(document);
            foreach (var container in document.Descendants<ContainerBlock>().Prepend(document).ToList())
                ConvertHtml(container);
            // A wide table scrolls, which must work with a keyboard too.
            return document.ToHtml(pipeline).Replace("<table>", "<table tabindex=\"0\">", StringComparison.Ordinal);
        }
        catch (ArgumentException)
        {
            return RenderPlain(text);
        }
    }

    private static string RenderPlain(string text) => $"<pre>{WebUtility.HtmlEncode(text)}</pre>";

    private static void ConvertHtml(ContainerBlock container)
    {
        var converter = new MarkdownHtmlConverter();
        for (var i = 0; i < container.Count; i++)
        {
            // After a blank line, Markdown takes the indented rows of a table for code.
            var isRows = converter.IsInTable && container[i] is CodeBlock and not FencedCodeBlock;
            if (container[i] is LeafBlock block && (isRows || block is HtmlBlock))
                container[i] = CreateBlock(converter.Convert(block.Lines.ToString()));
        }
        if (converter.IsInTable) container.Add(CreateBlock(converter.Finish()));

        static HtmlBlock CreateBlock(string html) => new(parser: null) { Lines = new StringLineGroup(html) };
    }

    private static void Restrict(MarkdownDocument document)
    {
        var linkCharacters = 0L;
        foreach (var node in document.Descendants().ToList())
            switch (node)
            {
                case HtmlInline tag when tag.Tag.StartsWith("<br", StringComparison.OrdinalIgnoreCase):
                    tag.Tag = "<br>";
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
                || (!url.StartsWith("https://", StringComparison.Ordinal)
                    && !url.StartsWith("http://", StringComparison.Ordinal)))
                return false;
            link.GetAttributes().AddProperty("rel", "nofollow noreferrer ugc");
            return true;
        }
    }
}
