using WeightSwarm.Core.Common.Names;

namespace WeightSwarm.Core.Content.Weights;

/// <summary>Immutable metadata about a model's weights, small enough to include in its catalogue entry.</summary>
public sealed record ModelWeightMetadata
{
    /// <summary>Maximum number of dtypes listed; the rest are summed as <see cref="OtherDtypes"/>.</summary>
    public const int MaxDtypes = 8;
    /// <summary>Maximum length of the architecture name, in printable ASCII characters.</summary>
    public const int MaxArchitectureLength = 64;
    /// <summary>Maximum number of missing files listed by name.</summary>
    public const int MaxMissing = 8;
    /// <summary>Maximum combined size of the missing files' names, in UTF-8 bytes.</summary>
    public const int MaxMissingBytes = 1024;
    /// <summary>
    /// The dtype name under which the smallest dtypes are summed if there are more than <see cref="MaxDtypes"/>.
    /// </summary>
    public const string OtherDtypes = "other";

    /// <summary>
    /// The model's parameter count; 0 if no file header gives it. Weights that are present in several file formats are
    /// counted once.
    /// </summary>
    public long Parameters { get; init; }
    /// <summary>Parameter counts per dtype, largest first.</summary>
    public ImmutableArray<TensorDtypeCount> Dtypes { get; init; } = [];
    /// <summary>The architecture, such as LlamaForCausalLM; empty if unknown.</summary>
    public string Architecture { get; init; } = "";
    /// <summary>Number of weight files present.</summary>
    public int ShardsPresent { get; init; }
    /// <summary>Number of weight files implied by names and indexes; never less than the number present.</summary>
    public int ShardsExpected { get; init; }
    /// <summary>
    /// Paths of missing weight files, as far as they are known. Limited to <see cref="MaxMissing"/> paths and
    /// <see cref="MaxMissingBytes"/> in total.
    /// </summary>
    public ImmutableArray<string> Missing { get; init; } = [];
    /// <summary>Number of weight files that were malformed when the model was added.</summary>
    public int BrokenFiles { get; init; }
    /// <summary>Labels from <see cref="ModelSafetyLabels"/>. Newer versions may add others.</summary>
    public ImmutableArray<string> Hazards { get; init; } = [];
    /// <summary>Other models that this one requires or was derived from.</summary>
    public RelatedModels Related { get; init; } = RelatedModels.None;

    /// <summary>
    /// Returns the first valid paths, up to <see cref="MaxMissing"/> paths and <see cref="MaxMissingBytes"/> bytes.
    /// </summary>
    public static ImmutableArray<string> LimitMissing(IEnumerable<string> paths)
    {
        var left = MaxMissingBytes;
        return
        [
            .. paths.Where(path => ModelPath.Validate(path) is null).Take(MaxMissing)
                .TakeWhile(path => (left -= Encoding.UTF8.GetByteCount(path)) >= 0),
        ];
    }

    /// <summary>Truncates an untrusted name and replaces anything that is not printable ASCII.</summary>
    public static string SanitiseArchitecture(ReadOnlySpan<byte> text)
    {
        var end = Math.Min(text.Length, MaxArchitectureLength);
        return string.Create(end, text[..end], (to, from) =>
        {
            for (var i = 0; i < to.Length; i++) to[i] = from[i] is > 0x20 and < 0x7F ? (char)from[i] : '?';
        });
    }
}

/// <summary>The labels that tell users whether loading a model can run code on their machine.</summary>
public static class ModelSafetyLabels
{
    /// <summary>Nothing in the model runs code when it is loaded.</summary>
    public const string SafeFormatsOnly = "safe-formats-only";
    /// <summary>The model contains pickles, which can run code unless loaded with <c>weights_only</c>.</summary>
    public const string ContainsPickle = "contains-pickle";
    /// <summary>
    /// The model should not be loaded: one of its Python pickle files imports code that is not needed to load tensors,
    /// or cannot be analysed.
    /// </summary>
    public const string DangerousPickle = "dangerous-pickle";
    /// <summary>The model contains scripts or programs.</summary>
    public const string ContainsCode = "contains-code";
    /// <summary>The model contains unrecognised files, which may or may not be safe to load.</summary>
    public const string Unknown = "unknown";

    /// <summary>Adds the labels that file names imply. Returns the same array if none is missing.</summary>
    internal static ImmutableArray<string> AddImplied(ImmutableArray<string> declared, IEnumerable<string> paths)
    {
        var missing = paths.Select(GetImplied).OfType<string>().Except(declared)
            .Except(declared.Contains(ContainsPickle) ? [Unknown] : []).ToList();
        return missing.Count == 0 ? declared : SelectHazards(declared.Concat(missing));
    }

    /// <summary>Returns the known labels other than <see cref="SafeFormatsOnly"/>, sorted and each once.</summary>
    internal static ImmutableArray<string> SelectHazards(IEnumerable<string> labels) =>
        [.. labels.Intersect([ContainsPickle, DangerousPickle, ContainsCode, Unknown]).Order(StringComparer.Ordinal)];

    private static string? GetImplied(string path)
    {
        if (ModelFileNames.IsCodeName(path)) return ContainsCode;
        if (!ModelFileNames.IsPickledName(path)) return null;
        // Formats without pickles use these extensions too.
        return ModelFileNames.GetExtension(path) is ".bin" or ".npz" or ".keras"
            && !path.Contains("pytorch_model", StringComparison.Ordinal) ? Unknown : ContainsPickle;
    }
}
