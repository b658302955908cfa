namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// The immutable result of one node's check of whether a model is still available at its download URL.
/// </summary>
/// <param name="State">The model's state at the origin.</param>
/// <param name="Detail">The new name, the new licence, or a file that was replaced; may be empty.</param>
/// <param name="SinceMs">When this state was first observed, in Unix milliseconds.</param>
/// <param name="CheckedMs">When it was last observed; not before <paramref name="SinceMs"/>.</param>
public sealed record UpstreamCheckResult(DownloadOriginState State, string Detail, long SinceMs, long CheckedMs)
{
    /// <summary>Maximum length of <see cref="Detail"/>, in characters.</summary>
    public const int MaxDetailLength = 256;

    /// <summary>
    /// The <see cref="Detail"/> value for a model that requires a Hugging Face login and, as far as is known, always
    /// has.
    /// </summary>
    public const string AlwaysGated = "gated";

    /// <summary>
    /// The <see cref="Detail"/> value for a model that used to be public on Hugging Face but now requires a login. Used
    /// only if the model's catalogue entry has no download URL.
    /// </summary>
    public const string WasPublic = "was-public";

    /// <summary>Untrusted detail shown to node owners. Empty unless it is a single word of safe characters.</summary>
    public string Detail { get; } = Detail.Length <= MaxDetailLength
        && Detail.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '+' or '/') ? Detail : "";
}
