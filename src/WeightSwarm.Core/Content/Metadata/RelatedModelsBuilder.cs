using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Formats;

namespace WeightSwarm.Core.Content.Metadata;

/// <summary>Collects the references that a model's files make to other models, ignoring its own ORG/MODEL.</summary>
internal sealed class RelatedModelsBuilder(string self)
{
    private readonly List<(string Model, string Part)> _needed = [];
    private readonly List<string> _madeFrom = [];

    /// <summary>Whether a required model is recorded for a component, such as "tokenizer".</summary>
    public bool HasPart(string part) => _needed.Exists(item => item.Part == part);

    /// <summary>Records the model that supplies a component, unless <paramref name="text"/> names no model.</summary>
    public void AddRequired(string text, string part)
    {
        if (HuggingFaceNameParser.Parse(text) is { } model) _needed.Add((model, part));
    }

    /// <summary>
    /// Records a model that this one was derived from, unless <paramref name="text"/> names no model.
    /// </summary>
    public void AddDerivedFrom(string text)
    {
        if (HuggingFaceNameParser.Parse(text) is { } model) _madeFrom.Add(model);
    }

    /// <summary>Returns the distinct models in order of first mention.</summary>
    public RelatedModels Build()
    {
        var needed = _needed.Where(item => !IsSame(item.Model, self))
            .GroupBy(item => AsciiCase.ToLower(item.Model), StringComparer.Ordinal)
            .Select(group => new RequiredModel(group.First().Model, [.. group.Select(item => item.Part)])).ToList();
        return RelatedModels.Create(
            needed,
            _madeFrom.Where(model => !IsSame(model, self) && !needed.Exists(item => IsSame(item.Model, model)))
                .DistinctBy(AsciiCase.ToLower));
    }

    private static bool IsSame(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);
}
