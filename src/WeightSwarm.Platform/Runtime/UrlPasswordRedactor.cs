namespace WeightSwarm.Platform.Runtime;

/// <summary>Keeps the passwords in URLs out of messages, logs and stored jobs.</summary>
public static class UrlPasswordRedactor
{
    /// <summary>Replaces the password in a URL, which may be invalid, with "***".</summary>
    public static string Mask(string text)
    {
        var start = text.IndexOf("://", StringComparison.Ordinal) + 3;
        if (start < 3 || text.StartsWith('/')) return text;
        // An unescaped '/' in a password makes the URL invalid, whereas a valid URL may have an '@' in its path.
        var end = Uri.TryCreate(text, UriKind.Absolute, out _) ? text.IndexOfAny(['/', '?', '#'], start) : -1;
        var at = text.AsSpan(0, end < 0 ? text.Length : end).LastIndexOf('@');
        if (at < start) return text;
        // Without a password, the user name is a token.
        var colon = text.IndexOf(':', start, at - start);
        return $"{text[..(colon < 0 || colon == at - 1 ? start : colon + 1)]}***{text[at..]}";
    }
}
