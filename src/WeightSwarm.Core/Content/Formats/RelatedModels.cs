using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Formats;

/// <summary>
/// Another model (ORG/MODEL) that is required to run this one, such as an adapter's base model.
/// <paramref name="Parts"/> names the components used, such as "base-model" or "tokenizer": one or more labels of a-z
/// and '-', each at most <see cref="MaxPartLength"/> characters.
/// </summary>
public sealed record RequiredModel(string Model, ImmutableArray<string> Parts)
{
    /// <summary>Maximum length of a label in <see cref="Parts"/>, in characters.</summary>
    public const int MaxPartLength = 32;
    /// <summary>Maximum number of labels in <see cref="Parts"/>.</summary>
    public const int MaxParts = 8;

    internal static bool IsValidPart(string text) =>
        text.Length is > 0 and <= MaxPartLength && text.All(c => char.IsAsciiLetterLower(c) || c == '-');
}

/// <summary>
/// An immutable list of the models that a model refers to, small enough for its catalogue entry: those required to run
/// it, and the ORG/MODEL names of those it was derived from but does not require.
/// </summary>
public sealed record RelatedModels(ImmutableArray<RequiredModel> Required, ImmutableArray<string> DerivedFrom)
{
    /// <summary>No related models.</summary>
    public static readonly RelatedModels None = new([], []);

    /// <summary>Maximum number of models in each of the two lists.</summary>
    public const int MaxModels = 8;
    /// <summary>Maximum combined length of all names and labels, in characters.</summary>
    public const int MaxCharacters = 1024;

    /// <summary>Creates the lists, dropping invalid names and labels, and any models over the size limits.</summary>
    public static RelatedModels Create(IEnumerable<RequiredModel> needed, IEnumerable<string> madeFrom)
    {
        var left = MaxCharacters;
        var valid = needed.Where(item => IsValidName(item.Model))
            .Select(item => item with
            {
                Parts = [.. item.Parts.Where(RequiredModel.IsValidPart).Distinct().Take(RequiredModel.MaxParts)],
            })
            .Where(item => item.Parts.Length > 0).Take(MaxModels)
            .TakeWhile(item => (left -= item.Model.Length + item.Parts.Sum(part => part.Length)) >= 0)
            .ToImmutableArray();
        return new RelatedModels(
            valid, [.. madeFrom.Where(IsValidName).Take(MaxModels).TakeWhile(name => (left -= name.Length) >= 0)]);
    }

    private static bool IsValidName(string text) => ModelName.Parse(text, out _) is not null;
}
