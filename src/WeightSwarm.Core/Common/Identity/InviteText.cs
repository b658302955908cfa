using System.Text;

namespace WeightSwarm.Core.Common.Identity;

/// <summary>
/// Finds an invite in what people copy out of a mail or a chat: behind a command, in quotes or brackets, broken into
/// lines, with more text behind it. The checksum tells which of the candidates is one.
/// </summary>
internal static class InviteText
{
    /// <summary>What an invite starts with.</summary>
    public const string Prefix = "wsw1";

    private const int LongestBody = 396, LongestText = 10_000;

    /// <summary>What may follow the prefix: the next word, the next two words, and so on; letters and digits
    /// alone.</summary>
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
