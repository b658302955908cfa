using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>Collects what the files of one model say of others. The model itself is no other one.</summary>
/// <param name="self">ORG/MODEL.</param>
internal sealed class Mentions(string self)
{
    private readonly List<(string Model, string Part)> _needed = [];
    private readonly List<string> _madeFrom = [];

    /// <summary>Whether some model supplies that part.</summary>
    public bool Has(string part) => _needed.Exists(item => item.Part == part);

    /// <summary>A part is taken from what the text names, if it names a model at all.</summary>
    public void Need(string text, string part)
    {
        if (RepositoryName.Of(text) is { } model) _needed.Add((model, part));
    }

    /// <summary>It was made from what the text names, if that is a model.</summary>
    public void Make(string text)
    {
        if (RepositoryName.Of(text) is { } model) _madeFrom.Add(model);
    }

    /// <summary>Each model once, in the order in which they were mentioned.</summary>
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
