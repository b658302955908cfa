namespace WeightSwarm.Node.Api.Dashboard.Markup;

/// <summary>
/// Safe markup. It can be created only from an interpolated string, <c>Html.Of($"&lt;b&gt;{name}&lt;/b&gt;")</c>, in
/// which every value is escaped unless it is already safe markup.
/// </summary>
internal sealed class Html
{
    private readonly string _markup;

    private Html(string markup) => _markup = markup;

    public static Html None { get; } = new("");

    public bool IsEmpty => _markup.Length == 0;

    public static Html Of(HtmlInterpolationHandler writer) => new(writer.GetMarkup());

    /// <summary>Renders each item and concatenates the results.</summary>
    public static Html Each<T>(IEnumerable<T> items, Func<T, Html> part) =>
        new(string.Concat(items.Select(item => part(item)._markup)));

    public override string ToString() => _markup;
}
