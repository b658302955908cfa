namespace WeightSwarm.Node.Api.Dashboard.Markup;

/// <summary>
/// Finished markup. It is only made of interpolated strings, <c>Html.Of($"&lt;b&gt;{name}&lt;/b&gt;")</c>, in which
/// everything between braces stays text, whoever wrote it, unless it is finished markup itself.
/// </summary>
internal sealed class Html
{
    private readonly string _markup;

    private Html(string markup) => _markup = markup;

    /// <summary>Nothing.</summary>
    public static Html None { get; } = new("");

    public bool IsEmpty => _markup.Length == 0;

    public static Html Of(HtmlWriter writer) => new(writer.Written());

    /// <summary>One for each item, one after the other.</summary>
    public static Html Each<T>(IEnumerable<T> items, Func<T, Html> part) =>
        new(string.Concat(items.Select(item => part(item)._markup)));

    /// <summary>The markup, for the browser.</summary>
    public override string ToString() => _markup;
}
