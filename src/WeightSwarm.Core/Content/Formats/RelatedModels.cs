using System.Collections.Immutable;
using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>Another model without which a model does not run, such as the one that an adapter changes.</summary>
/// <param name="Model">ORG/MODEL.</param>
/// <param name="Parts">
/// What is taken from it, such as "base-model" or "tokenizer": at least one label of a-z and '-', at most
/// <see cref="LongestPart"/> characters each.
/// </param>
public sealed record NeededModel(string Model, ImmutableArray<string> Parts)
{
    /// <summary>Longest label of a part, characters.</summary>
    public const int LongestPart = 32;
    /// <summary>The most parts of one model.</summary>
    public const int MaxParts = 8;

    /// <summary>Whether a text can be the label of a part.</summary>
    internal static bool IsPart(string text) =>
        text.Length is > 0 and <= LongestPart && text.All(c => char.IsAsciiLetterLower(c) || c == '-');
}

/// <summary>Which other models a model names, small enough to travel in its entry. Immutable.</summary>
/// <param name="Needed">Without these it does not run.</param>
/// <param name="MadeFrom">ORG/MODEL of those that it was made from; it runs without them.</param>
public sealed record RelatedModels(ImmutableArray<NeededModel> Needed, ImmutableArray<string> MadeFrom)
{
    /// <summary>It names none.</summary>
    public static readonly RelatedModels None = new([], []);

    /// <summary>The most models of either kind.</summary>
    public const int MaxModels = 8;
    /// <summary>Characters that all names and labels may take together.</summary>
    public const int MaxCharacters = 1024;

    /// <summary>As much of it as there is room for; what is no name or no label is passed over.</summary>
    public static RelatedModels Of(IEnumerable<NeededModel> needed, IEnumerable<string> madeFrom)
    {
        var left = MaxCharacters;
        var sound = needed.Where(item => IsName(item.Model))
            .Select(item => item with
            {
                Parts = [.. item.Parts.Where(NeededModel.IsPart).Distinct().Take(NeededModel.MaxParts)],
            })
            .Where(item => item.Parts.Length > 0).Take(MaxModels)
            .TakeWhile(item => (left -= item.Model.Length + item.Parts.Sum(part => part.Length)) >= 0)
            .ToImmutableArray();
        return new RelatedModels(
            sound, [.. madeFrom.Where(IsName).Take(MaxModels).TakeWhile(name => (left -= name.Length) >= 0)]);
    }

    private static bool IsName(string text) => ModelName.Parse(text, out _) is not null;
}
