namespace WeightSwarm.Cli.Commands;

/// <summary>The order and filters of <c>ls</c>, whichever source it lists.</summary>
/// <param name="Sort">One of <see cref="Orders"/>; null keeps the source's order.</param>
/// <param name="Here">Only models that are stored on this node, or on the disks.</param>
/// <param name="AtRisk">Only models for which <c>health</c> would fail, and stored ones without a rating.</param>
/// <param name="MinBytes">The smallest size to list.</param>
internal sealed record ModelListQuery(string? Sort, bool Here, bool AtRisk, ulong MinBytes)
{
    public static string[] Orders => ["name", "size", "here", "risk"];

    public bool NeedsRisk => AtRisk || Sort == "risk";

    public List<T> Apply<T>(
        IEnumerable<T> models, Func<T, (string Name, ulong Bytes, ulong BytesHere, string? Risk)> describe)
    {
        var rows = models.Select(model => (Model: model, Facts: describe(model)))
            .Select(row => (row.Model, row.Facts, Risk: EnumNames.Parse<ModelLossRisk>(row.Facts.Risk)))
            .Where(row => row.Facts.Bytes >= MinBytes && (!Here || row.Facts.BytesHere > 0))
            .Where(row => !AtRisk || row.Risk.IsAtRisk() || row.Facts is { Risk: null, BytesHere: > 0 });
        rows = Sort switch
        {
            "name" => rows.OrderBy(row => row.Facts.Name, StringComparer.OrdinalIgnoreCase),
            "size" => rows.OrderByDescending(row => row.Facts.Bytes),
            "here" => rows.OrderByDescending(row => row.Facts.BytesHere),
            "risk" => rows.OrderByRisk(row => row.Risk),
            _ => rows,
        };
        return [.. rows.Select(row => row.Model)];
    }
}
