using Microsoft.AspNetCore.Http;
using WeightSwarm.Web.Dashboard.Sections;

namespace WeightSwarm.Web.Dashboard.Listing;

/// <summary>The search text, filter, order and page (from 1) in the catalogue's URL.</summary>
internal sealed record CatalogueQuery(string Text = "", string Show = "all", string Sort = "risk", int Page = 1)
{
    public const int PageSize = 20;

    // Long enough for a pasted link.
    private const int MaxTextLength = 1_000;

    public static ImmutableArray<(string Key, string Label)> Filters { get; } =
        [("all", "All"), ("here", "On this node"), ("risk", "At risk"), ("pinned", "Pinned")];

    public static ImmutableArray<(string Key, string Label)> Orders { get; } =
        [("risk", "Risk"), ("name", "Name"), ("size", "Size"), ("added", "Newest")];

    /// <summary>Reads a query string. Invalid values are replaced with the defaults.</summary>
    public static CatalogueQuery Parse(IQueryCollection query)
    {
        string Choose(string name, ImmutableArray<(string Key, string Label)> choices) =>
            choices.FirstOrDefault(choice => choice.Key == query[name], choices[0]).Key;
        var text = query["q"].ToString().Trim();
        return new CatalogueQuery(
            text[..Math.Min(text.Length, MaxTextLength)], Choose("show", Filters), Choose("sort", Orders),
            int.TryParse(query["page"], CultureInfo.InvariantCulture, out var page) ? Math.Max(1, page) : 1);
    }

    public string ToUrl()
    {
        string[] parts =
        [
            Text.Length == 0 ? "" : $"q={Uri.EscapeDataString(Text)}", Show == Filters[0].Key ? "" : $"show={Show}",
            Sort == Orders[0].Key ? "" : $"sort={Sort}", Page == 1 ? "" : $"page={Page}",
        ];
        return $"/models?{string.Join('&', parts.Where(part => part.Length > 0))}".TrimEnd('?');
    }

    public bool MatchesFilter(ModelRow row) => Show switch
    {
        "here" => row.Read is not null || row.Model.BytesHeld > 0,
        "risk" => row.Risk.IsAtRisk(),
        "pinned" => row.Model.Pinned,
        _ => true,
    };

    /// <summary>
    /// Sorts the models as the query requests. Ties are always broken, so that no model appears on two pages.
    /// </summary>
    public IEnumerable<ModelRow> Order(IEnumerable<ModelRow> rows) => (Sort switch
    {
        "name" => rows.OrderBy(row => row.Model.Name, StringComparer.OrdinalIgnoreCase),
        "size" => rows.OrderByDescending(row => row.Model.Bytes),
        "added" => rows.OrderByDescending(row => row.Model.AddedMs),
        _ => ModelRow.OrderByRisk(rows),
    }).ThenBy(row => row.Model.Name, StringComparer.Ordinal)
        .ThenBy(row => row.Model.InfoHashV2, StringComparer.Ordinal);
}
