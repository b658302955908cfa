using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>Collects the references that a model's files make to other models, ignoring self-references.</summary>
/// <param name="self">The model's own ORG/MODEL name.</param>
internal sealed class Mentions(string self)
{
    private readonly List<(string Model, string Part)> _needed = [];
    private readonly List<string> _madeFrom = [];

    /// <summary>Whether some required model supplies this component.</summary>
    public bool Has(string part) => _needed.Exists(item => item.Part == part);

    /// <summary>Records a required component, if the text names a model.</summary>
    public void Need(string text, string part)
    {
        if (RepositoryName.Of(text) is { } model) _needed.Add((model, part));
    }

    /// <summary>Records a model that this one was derived from, if the text names one.</summary>
    public void Make(string text)
    {
        if (RepositoryName.Of(text) is { } model) _madeFrom.Add(model);
    }

    /// <summary>Returns the distinct models in order of first mention.</summary>
    public RelatedModels Result()
    {
        var needed = _needed.Where(item => !IsSame(item.Model, self))
            .GroupBy(item => AsciiCase.Lower(item.Model), StringComparer.Ordinal)
            .Select(group => new NeededModel(group.First().Model, [.. group.Select(item => item.Part)])).ToList();
        return RelatedModels.Of(
            needed,
            _madeFrom.Where(model => !IsSame(model, self) && !needed.Exists(item => IsSame(item.Model, model)))
                .DistinctBy(AsciiCase.Lower));
    }

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
