using System.Collections.Immutable;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>
/// Converts and validates the rules in a node record that say which models the node declines to store.
/// </summary>
public static class DeclineBodies
{
    /// <summary>Decodes the rules of a well-formed node record.</summary>
    public static DeclineRuleSet Decode(V1.Node body) => body.Declines.Count == 0
        ? Content.Models.DeclineRuleSet.None
        : new DeclineRuleSet([.. body.Declines.Select(d => new DeclineRule
        {
            Licence = d.Licence,
            LargerThan = (long)d.LargerThan,
            Name = d.Name,
            Hazard = d.Hazard,
            Reason = d.Reason,
        })]);

    /// <summary>Encodes a rule.</summary>
    public static V1.Decline Encode(DeclineRule rule) => new()
    {
        Licence = rule.Licence,
        LargerThan = (ulong)rule.LargerThan,
        Name = rule.Name,
        Hazard = rule.Hazard,
        Reason = rule.Reason,
    };

    /// <summary>Whether the rules are within the count and size limits of a node record.</summary>
    public static bool AreWithinLimits(ImmutableArray<DeclineRule> rules) => IsValid([.. rules.Select(Encode)]);

    internal static bool IsValid(IReadOnlyCollection<V1.Decline> bodies) =>
        bodies.Count <= DeclineRule.MaxRules && bodies.All(IsValid) &&
        bodies.Sum(d => d.CalculateSize()) <= DeclineRule.MaxBytes;

    private static bool IsValid(V1.Decline body) =>
        body.Licence.Length <= DeclineRule.MaxLicenceLength && body.Name.Length <= DeclineRule.MaxNameLength &&
        body.Hazard.Length <= DeclineRule.MaxHazardLength && body.Reason.Length <= DeclineRule.MaxReasonLength &&
        body.LargerThan <= 1UL << 60;
}
