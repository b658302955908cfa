using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Common.Values;

namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// A rule that matches models a volunteer does not want to store. Every condition that is set must match. An empty rule
/// matches nothing, so a newer version's rule with only unknown conditions is harmless.
/// </summary>
public sealed record ModelDeclineRule
{
    /// <summary>Maximum number of rules per node.</summary>
    public const int MaxRules = 32;
    /// <summary>Maximum serialised size of all of a node's rules.</summary>
    public const int MaxBytes = 8 << 10;
    /// <summary>Maximum length of a licence pattern, in characters.</summary>
    public const int MaxLicenceLength = 64;
    /// <summary>Maximum length of a name pattern, in characters.</summary>
    public const int MaxNameLength = 96;
    /// <summary>Maximum length of a hazard label, in characters.</summary>
    public const int MaxHazardLength = 32;
    /// <summary>Maximum length of a reason, in characters.</summary>
    public const int MaxReasonLength = 128;

    /// <summary>A pattern over SPDX identifiers with <c>*</c> and <c>?</c>; empty if unset.</summary>
    public string Licence { get; init; } = "";
    /// <summary>Matches models with more file bytes than this; 0 if unset.</summary>
    public long LargerThan { get; init; }
    /// <summary>A <see cref="FileGlob"/> pattern over ORG/MODEL; empty if unset.</summary>
    public string Name { get; init; } = "";
    /// <summary>The safety label to match, one of <see cref="Weights.ModelSafetyLabels"/>; empty if unset.</summary>
    public string Hazard { get; init; } = "";
    /// <summary>Matches the model with this <see cref="GetPrefix"/>; 0 if unset.</summary>
    public ulong ModelPrefix { get; init; }

    /// <summary>The owner's explanation, for display; may be empty.</summary>
    public string Reason { get; init; } = "";

    /// <summary>Whether the rule only keeps models off the node's disks, so that the node still relays them.</summary>
    public bool AllowsRelay { get; init; }

    /// <summary>Whether no condition is set.</summary>
    public bool IsEmpty =>
        Licence.Length == 0 && LargerThan == 0 && Name.Length == 0 && Hazard.Length == 0 && ModelPrefix == 0;

    /// <summary>Returns the first 8 bytes of a model's id, which identify it but are too few to download it.</summary>
    public static ulong GetPrefix(Hash256 model) => (ulong)(model.High >> 64);

    /// <summary>Describes any conditions that are set, as in "licence CC-BY-NC-* and larger than 10.0 GB".</summary>
    public string Describe()
    {
        var parts = new List<string>(4);
        if (Licence.Length > 0) parts.Add($"licence {Licence}");
        if (LargerThan > 0) parts.Add($"larger than {ByteSize.Format(LargerThan)}");
        if (Name.Length > 0) parts.Add($"name {Name}");
        if (Hazard.Length > 0) parts.Add($"hazard {Hazard}");
        if (ModelPrefix != 0) parts.Add($"model {ModelPrefix:x16}");
        return string.Join(" and ", parts);
    }

    /// <summary>
    /// Returns <see cref="Describe"/>, followed by a colon and the <see cref="Reason"/> if there is one, as
    /// <see cref="PlainText"/>.
    /// </summary>
    public string DescribeWithReason() =>
        PlainText.Sanitise(Reason.Length == 0 ? Describe() : $"{Describe()}: {Reason}");
}
