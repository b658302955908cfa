namespace WeightSwarm.Core.Common.Names;

/// <summary>A Hugging Face-style model name, ORG/MODEL. Case is preserved.</summary>
public sealed record ModelName
{
    /// <summary>Maximum length of the organisation or model part, in characters.</summary>
    public const int MaxPartLength = 96;
    /// <summary>Maximum length of a revision, in characters.</summary>
    public const int MaxRevisionLength = 128;

    private ModelName(string organisation, string model)
    {
        Organisation = organisation;
        Model = model;
    }

    /// <summary>The part before the slash.</summary>
    public string Organisation { get; }
    /// <summary>The part after the slash.</summary>
    public string Model { get; }

    /// <summary>
    /// Parses ORG/MODEL by the rules of Hugging Face clients: only letters, digits, '.', '_' and '-'; no "--" or "..";
    /// at most 96 characters per part; no part starts or ends with '-' or '.'; no trailing ".git".
    /// </summary>
    /// <returns>The name, or null with a reason that quotes the text and gives a remedy.</returns>
    public static ModelName? Parse(string text, out string reason)
    {
        reason = Validate(text) is { } error ? $"the model name '{Truncate(text)}' {error}; write it as ORG/MODEL" : "";
        if (reason.Length > 0) return null;
        var slash = text.IndexOf('/');
        return new ModelName(text[..slash], text[(slash + 1)..]);
    }

    /// <summary>Returns an error, or null if the revision is valid: 1 to 128 letters, digits or "._-/+@:".</summary>
    public static string? ValidateRevision(string revision)
    {
        if (revision.Length is 0 or > MaxRevisionLength)
            return $"the revision has {revision.Length} characters; 1 to {MaxRevisionLength} are accepted";
        return revision.All(c => char.IsAsciiLetterOrDigit(c) || "._-/+@:".Contains(c))
            ? null
            : $"the revision '{Truncate(revision)}' has a character other than letters, digits and ._-/+@:";
    }

    /// <summary>Whether the revision is a commit hash (40 lower-case hex digits), which pins the files.</summary>
    public static bool IsCommit(string revision) => revision.Length == 40 && revision.All(char.IsAsciiHexDigitLower);

    /// <summary>
    /// Returns the torrent's name: the revision if it is a commit hash, otherwise ORG--MODEL. With the commit as its
    /// name, the torrent can use Hugging Face as a web seed (BEP 19), and its info-hash does not depend on the model's
    /// name.
    /// </summary>
    public string GetTorrentName(string revision) => IsCommit(revision) ? revision : $"{Organisation}--{Model}";

    /// <summary>Returns ORG/MODEL.</summary>
    public override string ToString() => $"{Organisation}/{Model}";

    private static string? Validate(string text)
    {
        var parts = text.Split('/');
        if (parts.Length != 2) return "does not have exactly one '/'";
        foreach (var part in parts)
            if (ValidatePart(part) is { } error)
                return error;
        return text.EndsWith(".git", StringComparison.OrdinalIgnoreCase) ? "ends with '.git'" : null;
    }

    private static string? ValidatePart(string part)
    {
        if (part.Length == 0) return "has an empty organisation or model";
        if (part.Length > MaxPartLength)
            return $"has {part.Length} characters on one side of its '/', more than {MaxPartLength}";
        foreach (var c in part)
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('.' or '_' or '-'))
                return $"has the character U+{(int)c:X4}, which is not allowed";
        if (part[0] is '-' or '.' || part[^1] is '-' or '.')
            return "has an organisation name or model name that starts or ends with '-' or '.'";
        if (part.Contains("--", StringComparison.Ordinal)) return "has '--'";
        return part.Contains("..", StringComparison.Ordinal) ? "has '..'" : null;
    }

    private static string Truncate(string text) => text.Length <= 100 ? text : text[..100] + "…";
}
