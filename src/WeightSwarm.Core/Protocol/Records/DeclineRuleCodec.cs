using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Converts and validates decline rules, with which a node publishes the models it will not store.</summary>
public static class DeclineRuleCodec
{
    /// <summary>Decodes the decline rules in a well-formed node record.</summary>
    public static ModelDeclineRuleSet Decode(V1.Node body) => body.Declines.Count == 0
        ? ModelDeclineRuleSet.None
        : new ModelDeclineRuleSet([.. body.Declines.Select(d => new ModelDeclineRule
        {
            Licence = d.Licence,
            LargerThan = (long)d.LargerThan,
            Name = d.Name,
            Hazard = d.Hazard,
            Reason = d.Reason,
            ModelPrefix = d.ModelPrefix,
            AllowsRelay = d.AllowsRelay,
        })]);

    /// <summary>Encodes a rule.</summary>
    public static V1.Decline Encode(ModelDeclineRule rule) => new()
    {
        Licence = rule.Licence,
        LargerThan = (ulong)rule.LargerThan,
        Name = rule.Name,
        Hazard = rule.Hazard,
        Reason = rule.Reason,
        ModelPrefix = rule.ModelPrefix,
        AllowsRelay = rule.AllowsRelay,
    };

    /// <summary>Encodes as many of the first rules as fit in a node record.</summary>
    public static List<V1.Decline> EncodeWithinLimits(IEnumerable<ModelDeclineRule> rules)
    {
        var bodies = rules.Take(ModelDeclineRule.MaxRules).Select(Encode).ToList();
        while (!IsValid(bodies)) bodies.RemoveAt(bodies.Count - 1);
        return bodies;
    }

    /// <summary>Whether the rules are within the count and size limits of a node record.</summary>
    public static bool AreWithinLimits(ImmutableArray<ModelDeclineRule> rules) => IsValid([.. rules.Select(Encode)]);

    internal static bool IsValid(IReadOnlyCollection<V1.Decline> bodies) =>
        bodies.Count <= ModelDeclineRule.MaxRules && bodies.All(IsValid) &&
        bodies.Sum(d => d.CalculateSize()) <= ModelDeclineRule.MaxBytes;

    private static bool IsValid(V1.Decline body) =>
        body.Licence.Length <= ModelDeclineRule.MaxLicenceLength &&
        body.Name.Length <= ModelDeclineRule.MaxNameLength &&
        body.Hazard.Length <= ModelDeclineRule.MaxHazardLength &&
        body.Reason.Length <= ModelDeclineRule.MaxReasonLength &&
        body.LargerThan <= 1UL << 60;
}
