using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Models;

/// <summary>An immutable, precompiled set of the rules for which models a node refuses to store.</summary>
public sealed class ModelDeclineRuleSet(ImmutableArray<ModelDeclineRule> rules)
{
    private readonly FileGlob?[] _names =
        [.. rules.Select(r => r.Name.Length == 0 ? null : new FileGlob(AsciiCase.ToLower(r.Name)))];
    private readonly string[] _licences = [.. rules.Select(r => AsciiCase.ToLower(r.Licence))];

    /// <summary>The empty rule set.</summary>
    public static ModelDeclineRuleSet None { get; } = new([]);

    /// <summary>The rules, in evaluation order.</summary>
    public ImmutableArray<ModelDeclineRule> Rules { get; } = rules;

    /// <summary>Whether there are no rules.</summary>
    public bool IsEmpty => Rules.IsEmpty;

    /// <summary>Returns the first rule that declines a model, or null. Every node gets the same result.</summary>
    public ModelDeclineRule? FindMatchingRule(ModelFilterAttributes model)
    {
        for (var i = 0; i < Rules.Length; i++)
            if (Applies(i, model))
                return Rules[i];
        return null;
    }

    /// <inheritdoc cref="FindMatchingRule(ModelFilterAttributes)"/>
    public ModelDeclineRule? FindMatchingRule(CatalogueEntry model) =>
        IsEmpty ? null : FindMatchingRule(new ModelFilterAttributes(model));

    /// <summary>Whether the rules accept a model, but not the safety labels of one of its attached commits.</summary>
    public bool DeclinesOnlyCommit(ModelCommit commit) => !IsEmpty && commit.Attachment is { Hazards.IsEmpty: false }
        && FindMatchingRule(commit.Entry) is null && FindMatchingRule(new ModelFilterAttributes(commit)) is not null;

    /// <summary>Whether any rule stops the node from relaying a model.</summary>
    public bool ForbidsRelay(CatalogueEntry model)
    {
        if (IsEmpty) return false;
        var attributes = new ModelFilterAttributes(model);
        return Enumerable.Range(0, Rules.Length).Any(at => !Rules[at].AllowsRelay && Applies(at, attributes));
    }

    private bool Applies(int at, ModelFilterAttributes model)
    {
        var rule = Rules[at];
        if (rule.ModelPrefix != 0 && rule.ModelPrefix != model.Prefix) return false;
        if (rule.IsEmpty) return false;
        if (rule.LargerThan != 0 && model.Bytes <= rule.LargerThan) return false;
        if (rule.Hazard.Length > 0 && !model.Hazards.Contains(rule.Hazard, StringComparer.Ordinal)) return false;
        if (_licences[at].Length > 0 && !model.Licence.RequiresLicence(_licences[at])) return false;
        return _names[at] is not { } name || name.Matches(model.Name);
    }
}

/// <summary>A model's size, name, licence and safety labels, prepared once for matching against many rules.</summary>
public sealed class ModelFilterAttributes(string name, string licence, long bytes)
{
    private readonly CatalogueEntry? _model;
    private ImmutableArray<string>? _hazards;

    /// <summary>Describes a catalogued model, with the safety labels of its torrent and of main.</summary>
    public ModelFilterAttributes(CatalogueEntry model) : this(model.Model, model.Licence, model.Bytes) =>
        (Prefix, _model) = (ModelDeclineRule.GetPrefix(model.ModelId), model);

    /// <summary>Describes a catalogued model, with the safety labels of one commit.</summary>
    internal ModelFilterAttributes(ModelCommit commit) : this(commit.Entry) => _hazards = commit.Hazards;

    internal ulong Prefix { get; }

    internal long Bytes { get; } = bytes;

    internal string Name { get; } = AsciiCase.ToLower(name);

    // The planner asks for every node and model, and finding main takes time.
    internal ImmutableArray<string> Hazards =>
        _hazards ??= _model?.GetHazards(_model.Commits.HasHazards ? _model.ListMainAttachments() : []) ?? [];

    internal LicenceExpression Licence { get; } = LicenceExpression.Parse(licence);
}
