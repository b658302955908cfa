namespace WeightSwarm.Core.Content.Models;

/// <summary>What one node saw at a model's origin. Immutable.</summary>
/// <param name="State">What has become of the model.</param>
/// <param name="Detail">The new name, the new licence, or a file that was replaced; may be empty.</param>
/// <param name="SinceMs">When it was first seen so, Unix milliseconds.</param>
/// <param name="LookedMs">When it was last seen so; not before <paramref name="SinceMs"/>.</param>
public sealed record OriginFinding(OriginState State, string Detail, long SinceMs, long LookedMs)
{
    /// <summary>Longest detail in characters.</summary>
    public const int MaxDetail = 256;

    /// <summary>A stranger's text that is shown to owners: one word, or nothing where it is anything else.</summary>
    public string Detail { get; } = Detail.Length <= MaxDetail
        && Detail.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '+' or '/') ? Detail : "";
}
