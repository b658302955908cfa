using System.Collections.Immutable;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>Where programs keep the models of one person, and of the whole machine.</summary>
public static class UsualStores
{
    /// <summary>The programs, as people call them.</summary>
    public const string HuggingFace = "Hugging Face", Ollama = "Ollama", LmStudio = "LM Studio";

    private const string LlamaCpp = "llama.cpp";

    /// <summary>
    /// The places that variables name, and the usual ones beside them: who moves a cache often leaves models behind.
    /// Whether they exist is not looked at.
    /// </summary>
    /// <param name="environment">Reads a variable.</param>
    /// <param name="home">The person's home folder, absolute; empty for none.</param>
    public static ImmutableArray<ModelStore> Of(Func<string, string?> environment, string home) =>
    [
        .. Places(environment, home).Select(place => new ModelStore(place.Tool, place.Path))
            .DistinctBy(store => store.Path),
    ];

    /// <summary>
    /// Where a program looks for its models now: in the place that a variable names; else in the first usual one that
    /// exists, or would be made.
    /// </summary>
    /// <param name="tool">One that keeps models in a usual place.</param>
    /// <param name="environment">Reads a variable.</param>
    /// <param name="home">The person's home folder, absolute; empty for none.</param>
    /// <returns>Absolute; null where there is neither a variable nor a home.</returns>
    public static string? InUse(string tool, Func<string, string?> environment, string home)
    {
        var places = Places(environment, home).Where(place => place.Tool == tool).ToList();
        return (places.Find(place => place.IsNamed) ?? places.Find(place => Directory.Exists(place.Path))
            ?? places.FirstOrDefault())?.Path;
    }

    private sealed record Place(string Tool, string Path, bool IsNamed);

    private static IEnumerable<Place> Places(Func<string, string?> environment, string home)
    {
        var caches = Named("XDG_CACHE_HOME") ?? Below(home, ".cache");
        (string Tool, string? Path, bool IsNamed)[] places =
        [
            (HuggingFace, Named("HF_HUB_CACHE"), true), (HuggingFace, Named("HUGGINGFACE_HUB_CACHE"), true),
            (HuggingFace, Below(Named("HF_HOME"), "hub"), true),
            (HuggingFace, Below(caches, "huggingface/hub"), false),
            // Only old versions of one program look there.
            (HuggingFace, Named("TRANSFORMERS_CACHE"), false),
            (Ollama, Named("OLLAMA_MODELS"), true), (Ollama, Below(home, ".ollama/models"), false),
            (Ollama, "/usr/share/ollama/.ollama/models", false), (Ollama, "/var/snap/ollama/common/models", false),
            (LmStudio, Below(home, ".lmstudio/models"), false), (LmStudio, Below(caches, "lm-studio/models"), false),
            (LlamaCpp, Named("LLAMA_CACHE"), true), (LlamaCpp, Below(caches, "llama.cpp"), false),
        ];
        return places.Where(place => place.Path is not null)
            .Select(place => new Place(place.Tool, place.Path!, place.IsNamed));

        string? Named(string variable) => environment(variable) is { Length: > 0 } path
            ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(Expanded(path))) : null;

        // As the hub's client does it; a shell has done it before.
        string Expanded(string path) => path.StartsWith("~/", StringComparison.Ordinal) ? home + path[1..] : path;
    }

    private static string? Below(string? folder, string path) =>
        string.IsNullOrEmpty(folder) ? null : Path.Combine(folder, path);
}
