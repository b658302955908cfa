using System.Numerics;

namespace WeightSwarm.Core.Common.Values;

/// <summary>Formats counted nouns.</summary>
public static class Plural
{
    /// <summary>Returns "1 copy" or "3 copies". The plural defaults to the singular with an "s".</summary>
    public static string Format<T>(T count, string singular, string? plural = null) where T : IBinaryInteger<T> =>
        string.Create(
            CultureInfo.InvariantCulture, $"{count} {(count == T.One ? singular : plural ?? singular + "s")}");
}
