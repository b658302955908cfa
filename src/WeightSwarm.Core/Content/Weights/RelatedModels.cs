using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Weights;

/// <summary>
/// Another model (ORG/MODEL) that is required to run this one, such as an adapter's base model.
/// <paramref name="Parts"/> names the one or more components that it supplies, such as "base-model" or "tokenizer".
/// Component names use only a-z and '-'.
/// </summary>
public sealed record RequiredModel(string Model, ImmutableArray<string> Parts)
{
    /// <summary>Maximum length of a component name, such as "tokenizer", in characters.</summary>
    public const int MaxPartLength = 32;
    /// <summary>Maximum number of components that one required model supplies.</summary>
    public const int MaxParts = 8;

    /// <summary>The branch, tag or commit that is required; empty for main. An invalid one is dropped.</summary>
    public string Revision { get; init => field = IsPin(value) ? value : ""; } = "";

    /// <summary>NAME or NAME@REVISION, as a loader asks for it.</summary>
    public string Reference => Revision.Length == 0 ? Model : $"{Model}@{Revision}";

    // Git allows neither ':' nor "..", which would select a quantisation or another URL.
    private static bool IsPin(string text) => text != "main" && ModelName.ValidateRevision(text) is null
        && !text.Contains(':', StringComparison.Ordinal) && !text.Contains("..", StringComparison.Ordinal);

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

    /// <summary>Maximum number of models in <see cref="Required"/>, and in <see cref="DerivedFrom"/>.</summary>
    public const int MaxModels = 8;
    /// <summary>Maximum combined length of all model names, revisions and component names, in characters.</summary>
    public const int MaxCharacters = 1024;

    /// <summary>
    /// Creates an instance, dropping invalid model and component names and whatever exceeds the limits.
    /// </summary>
    public static RelatedModels Create(IEnumerable<RequiredModel> needed, IEnumerable<string> madeFrom)
    {
        var left = MaxCharacters;
        var valid = needed.Where(item => IsValidName(item.Model))
            .Select(item => item with
            {
                Parts = [.. item.Parts.Where(RequiredModel.IsValidPart).Distinct().Take(RequiredModel.MaxParts)],
            })
            .Where(item => item.Parts.Length > 0).Take(MaxModels)
            .TakeWhile(item => (left -= item.Reference.Length + item.Parts.Sum(part => part.Length)) >= 0)
            .ToImmutableArray();
        return new RelatedModels(
            valid, [.. madeFrom.Where(IsValidName).Take(MaxModels).TakeWhile(name => (left -= name.Length) >= 0)]);
    }

    /// <summary>Returns <see cref="Required"/> as text, by which two lists are compared and ordered.</summary>
    public string FormatRequired() =>
        string.Join(' ', Required.Select(item => $"{item.Reference}={string.Join(',', item.Parts)}"));

    private static bool IsValidName(string text) => ModelName.Parse(text, out _) is not null;
}
