namespace WeightSwarm.Core.Content.Models;

/// <summary>
/// The state of a model at its download origin. The values are sent on the wire; higher is more severe.
/// </summary>
public enum OriginStatus
{
    /// <summary>Not checked yet.</summary>
    Unknown = 0,
    /// <summary>The origin still has the catalogued weights, with no new access restriction.</summary>
    There = 1,
    /// <summary>The server gave no conclusive response.</summary>
    Unreachable = 2,
    /// <summary>The model was renamed.</summary>
    Moved = 3,
    /// <summary>The licence has changed.</summary>
    LicenceChanged = 4,
    /// <summary>The server now has weights under the model's name that differ from the catalogued ones.</summary>
    Replaced = 5,
    /// <summary>Access requires accepting terms or logging in.</summary>
    Gated = 6,
    /// <summary>The host has taken the model down.</summary>
    Disabled = 7,
    /// <summary>The model was deleted or made private.</summary>
    Gone = 8,
}

/// <summary>The immutable result of one node's check that a model is still at its download origin.</summary>
/// <param name="State">The model's state at the origin.</param>
/// <param name="Detail">The new name, the new licence, or a file that was replaced; may be empty.</param>
/// <param name="SinceMs">When this state was first observed, in Unix milliseconds.</param>
/// <param name="CheckedMs">When it was last observed; not before <paramref name="SinceMs"/>.</param>
public sealed record OriginCheckResult(OriginStatus State, string Detail, long SinceMs, long CheckedMs)
{
    /// <summary>Maximum length of <see cref="Detail"/>, in characters.</summary>
    public const int MaxDetailLength = 256;

    /// <summary>The <see cref="Detail"/> of a model that, as far as is known, has always required a login.</summary>
    public const string AlwaysGated = "gated";

    /// <summary>
    /// The <see cref="Detail"/> value which means that the model was public but now requires a login. It is not set if
    /// the catalogue entry has a download origin, which already shows that the model was public.
    /// </summary>
    public const string WasPublic = "was-public";

    /// <summary>
    /// The new name, new licence or replaced file, for display. Peers supply it, so it is emptied if it is too long or
    /// has characters other than ASCII letters, digits and "._-+/".
    /// </summary>
    public string Detail { get; } = Detail.Length <= MaxDetailLength
        && Detail.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-' or '+' or '/') ? Detail : "";
}
