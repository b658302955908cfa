using System.Collections.Immutable;
using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Core.Protocol.Records;

/// <summary>Converts and validates the decline rules in a node record.</summary>
public static class DeclineBodies
{
    /// <summary>Decodes the rules of a well-formed node record.</summary>
    public static Declines Declines(V1.Node body) => body.Declines.Count == 0
        ? Content.Models.Declines.None
        : new Declines([.. body.Declines.Select(d => new DeclineRule
        {
            Licence = d.Licence,
            LargerThan = (long)d.LargerThan,
            Name = d.Name,
            Hazard = d.Hazard,
            Reason = d.Reason,
        })]);

    /// <summary>Encodes a rule.</summary>
    public static V1.Decline Decline(DeclineRule rule) => new()
    {
        Licence = rule.Licence,
        LargerThan = (ulong)rule.LargerThan,
        Name = rule.Name,
        Hazard = rule.Hazard,
        Reason = rule.Reason,
    };

    /// <summary>Whether the rules are within the count and size limits of a node record.</summary>
    public static bool Fit(ImmutableArray<DeclineRule> rules) => IsSound([.. rules.Select(Decline)]);

    internal static bool IsSound(IReadOnlyCollection<V1.Decline> bodies) =>
        bodies.Count <= DeclineRule.Most && bodies.All(IsSound) &&
        bodies.Sum(d => d.CalculateSize()) <= DeclineRule.MaxBytes;

    private static bool IsSound(V1.Decline body) =>
        body.Licence.Length <= DeclineRule.LongestLicence && body.Name.Length <= DeclineRule.LongestName &&
        body.Hazard.Length <= DeclineRule.LongestHazard && body.Reason.Length <= DeclineRule.LongestReason &&
        body.LargerThan <= 1UL << 60;
}
