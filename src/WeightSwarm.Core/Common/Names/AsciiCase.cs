namespace WeightSwarm.Core.Common.Names;

/// <summary>Lower-cases only A to Z, so the result does not depend on the machine or culture.</summary>
public static class AsciiCase
{
    /// <summary>Converts A to Z to lower case, and leaves other characters alone.</summary>
    public static string ToLower(string text) => text.Any(char.IsAsciiLetterUpper)
        ? string.Create(text.Length, text, static (to, from) =>
        {
            for (var i = 0; i < to.Length; i++)
                to[i] = char.IsAsciiLetterUpper(from[i]) ? (char)(from[i] | 0x20) : from[i];
        })
        : text;
}
