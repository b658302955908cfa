using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>An immutable, precompiled set of the rules for which models a node refuses to store.</summary>
public sealed class ModelDeclineRuleSet
{
    private readonly FileGlob?[] _names;
    private readonly string[] _licences;

    /// <param name="rules">The rules, in evaluation order.</param>
    public ModelDeclineRuleSet(ImmutableArray<ModelDeclineRule> rules)
    {
        Rules = rules;
        _names = [.. rules.Select(r => r.Name.Length == 0 ? null : new FileGlob(AsciiCase.ToLower(r.Name)))];
        _licences = [.. rules.Select(r => AsciiCase.ToLower(r.Licence))];
    }

    /// <summary>The empty rule set.</summary>
    public static ModelDeclineRuleSet None { get; } = new([]);

    /// <summary>The rules, in evaluation order.</summary>
    public ImmutableArray<ModelDeclineRule> Rules { get; }

    /// <summary>Whether there are no rules.</summary>
    public bool IsEmpty => Rules.IsEmpty;

    /// <summary>Returns the first rule that declines a model, or null. Every node gets the same result.</summary>
    public ModelDeclineRule? FindMatchingRule(ModelMatchProperties model)
    {
        for (var i = 0; i < Rules.Length; i++)
            if (Applies(i, model))
                return Rules[i];
        return null;
    }

    /// <inheritdoc cref="FindMatchingRule(ModelMatchProperties)"/>
    public ModelDeclineRule? FindMatchingRule(Entry model) =>
        IsEmpty ? null : FindMatchingRule(new ModelMatchProperties(model));

    private bool Applies(int at, ModelMatchProperties model)
    {
        var rule = Rules[at];
        return !rule.IsEmpty && (rule.LargerThan == 0 || model.Bytes > rule.LargerThan) &&
            (rule.Hazard.Length == 0 || model.Hazards.Contains(rule.Hazard, StringComparer.Ordinal)) &&
            (_licences[at].Length == 0 || model.Licence.RequiresLicence(_licences[at])) &&
            (_names[at] is not { } name || name.Matches(model.Name));
    }
}

/// <summary>A model's size, name, licence and safety labels, prepared once for matching against many rules.</summary>
public sealed class ModelMatchProperties
{
    /// <summary>Reads the properties from a catalogue entry.</summary>
    public ModelMatchProperties(Entry model)
    {
        (Bytes, Name) = (model.Bytes, AsciiCase.ToLower(model.Model));
        Hazards = model.WeightMetadata?.Hazards ?? [];
        Licence = LicenceExpression.Parse(model.Licence);
    }

    internal long Bytes { get; }
    internal string Name { get; }
    internal ImmutableArray<string> Hazards { get; }
    internal LicenceExpression Licence { get; }
}
