using System.Runtime.CompilerServices;
using System.Text.Encodings.Web;
using System.Text.Unicode;

namespace WeightSwarm.Web.Dashboard.Markup;

/// <summary>
/// Safe markup. It can be created only from an interpolated string, <c>Html.Of($"&lt;b&gt;{name}&lt;/b&gt;")</c>, in
/// which every value is escaped unless it is already safe markup, or from Markdown.
/// </summary>
internal sealed class Html
{
    private readonly string _markup;

    private Html(string markup) => _markup = markup;

    public static Html None { get; } = new("");

    public bool IsEmpty => _markup.Length == 0;

    public static Html Of(HtmlInterpolationHandler writer) => new(writer.GetMarkup());

    /// <summary>Renders a section that is labelled by its heading. <c>cssClass</c> may be empty.</summary>
    public static Html Card(string id, string heading, string cssClass, HtmlInterpolationHandler body) => Of($"""
        <section class="{$"card {cssClass}".TrimEnd()}" aria-labelledby="{id}">
        <h2 id="{id}">{heading}</h2>
        {Of(body)}
        </section>
        """);

    public static Html Each<T>(IEnumerable<T> items, Func<T, Html> part) =>
        new(string.Concat(items.Select(item => part(item)._markup)));

    /// <summary>Takes the output of <see cref="MarkdownRenderer"/>, and nothing else.</summary>
    public static Html FromRenderedMarkdown(string markup) => new(markup);

    public override string ToString() => _markup;
}

/// <summary>The interpolated string handler that builds an <see cref="Html"/>.</summary>
[InterpolatedStringHandler]
internal ref struct HtmlInterpolationHandler(int literalLength, int formattedCount)
{
    private const int UsualLength = 24;

    private static readonly HtmlEncoder _encoder = HtmlEncoder.Create(UnicodeRanges.All);

    private readonly StringBuilder _page = new(literalLength + UsualLength * formattedCount);

    // An unquoted value could inject another attribute.
    private bool _isUnquoted;

    public void AppendLiteral(string literal)
    {
        _page.Append(literal);
        _isUnquoted = literal.EndsWith('=');
    }

    public readonly void AppendFormatted(Html markup) => _page.Append(markup);

    public readonly void AppendFormatted(string? text)
    {
        if (_isUnquoted) throw new InvalidOperationException("attribute values must be quoted");
        _page.Append(_encoder.Encode(PlainText.ToPrintable(text ?? "")));
    }

    public readonly void AppendFormatted(long number) => _page.Append(CultureInfo.InvariantCulture, $"{number}");

    public readonly void AppendFormatted(ulong number) => _page.Append(CultureInfo.InvariantCulture, $"{number}");

    public readonly void AppendFormatted(double number) => _page.Append(CultureInfo.InvariantCulture, $"{number:0.##}");

    public readonly string GetMarkup() => _page.ToString();
}
