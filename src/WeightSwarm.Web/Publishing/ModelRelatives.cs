namespace WeightSwarm.Web.Publishing;

/// <summary>Finds the listed models that a visitor might want instead of a given one.</summary>
internal sealed class ModelRelatives(IReadOnlyList<ListedModel> models)
{
    private const int MaxRelatives = 50;

    private readonly ILookup<string, ListedModel> _byName =
        models.ToLookup(model => model.Entry.Model, StringComparer.OrdinalIgnoreCase);

    private readonly ILookup<string, ListedModel> _byBase = models
        .SelectMany(ListBases, (model, name) => (Model: model, Name: name))
        .ToLookup(one => one.Name, one => one.Model, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the names of the models that one was made from, as its card declares them.</summary>
    private static IEnumerable<string> ListBases(ListedModel model) =>
        model.Entry.WeightMetadata?.Related.DerivedFrom ?? [];

    /// <summary>Lists a model's other revisions, then its bases, then the models that were made from it.</summary>
    public List<ListedModel> Find(ListedModel model) =>
    [
        .. _byName[model.Entry.Model].Concat(ListBases(model).SelectMany(name => _byName[name]))
            .Concat(_byBase[model.Entry.Model]).Where(other => other.Entry.ModelId != model.Entry.ModelId)
            .DistinctBy(other => other.Entry.ModelId).Take(MaxRelatives),
    ];
}
