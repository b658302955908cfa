using System.Text;

namespace WeightSwarm.Core.Common.Identity;

/// <summary>
/// Finds candidate invites in text pasted from mail or chat: after a command, in quotes or brackets, split across
/// lines, or followed by more text. The checksum identifies the real one.
/// </summary>
internal static class InviteText
{
    public const string Prefix = "wsw1";

    private const int LongestBody = 396, LongestText = 10_000;

    /// <summary>
    /// Yields the candidates after each prefix: one word, two words and so on, keeping only letters and digits.
    /// </summary>
    public static IEnumerable<string> Bodies(string text)
    {
        if (text.Length > LongestText) text = text[..LongestText];
        for (var at = Next(text, 0); at >= 0; at = Next(text, at + Prefix.Length))
        {
            var body = new StringBuilder();
            foreach (var word in text[(at + Prefix.Length)..].Split((char[]?)null))
            {
                body.Append([.. word.Where(char.IsAsciiLetterOrDigit)]);
                if (body.Length > LongestBody) break;
                yield return body.ToString();
            }
        }
    }

    private static int Next(string text, int from) => text.IndexOf(Prefix, from, StringComparison.OrdinalIgnoreCase);
}
