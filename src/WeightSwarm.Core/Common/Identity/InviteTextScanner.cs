namespace WeightSwarm.Core.Common.Identity;

/// <summary>
/// Finds candidate invites in text pasted from mail or chat: after a command, in quotes or brackets, split across
/// lines, or followed by more text. The checksum identifies the real one.
/// </summary>
internal static class InviteTextScanner
{
    public const string Prefix = "wsw1";

    private const int MaxBodyLength = 396, MaxTextLength = 10_000;

    /// <summary>
    /// Yields possible invites: the text after each "wsw1" prefix, extended one word at a time and reduced to letters
    /// and digits.
    /// </summary>
    public static IEnumerable<string> EnumerateCandidates(string text)
    {
        if (text.Length > MaxTextLength) text = text[..MaxTextLength];
        for (var at = FindPrefix(text, 0); at >= 0; at = FindPrefix(text, at + Prefix.Length))
        {
            var body = new StringBuilder();
            foreach (var word in text[(at + Prefix.Length)..].Split((char[]?)null))
            {
                body.Append([.. word.Where(char.IsAsciiLetterOrDigit)]);
                if (body.Length > MaxBodyLength) break;
                yield return body.ToString();
            }
        }
    }

    private static int FindPrefix(string text, int from) =>
        text.IndexOf(Prefix, from, StringComparison.OrdinalIgnoreCase);
}
