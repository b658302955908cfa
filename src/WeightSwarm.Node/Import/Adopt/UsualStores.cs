using System.Collections.Immutable;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>The per-user and system-wide locations in which programs store models.</summary>
public static class UsualStores
{
    /// <summary>Display names of the programs.</summary>
    public const string HuggingFace = "Hugging Face", Ollama = "Ollama", LmStudio = "LM Studio";

    private const string LlamaCpp = "llama.cpp";

    /// <summary>
    /// Lists the locations set by environment variables and also the default ones, because moving a cache often leaves
    /// models behind. Does not check that they exist.
    /// </summary>
    /// <param name="environment">Reads an environment variable.</param>
    /// <param name="home">Absolute path of the user's home folder; may be empty.</param>
    public static ImmutableArray<ModelStore> Of(Func<string, string?> environment, string home) =>
    [
        .. Places(environment, home).Select(place => new ModelStore(place.Tool, place.Path))
            .DistinctBy(store => store.Path),
    ];

    /// <summary>
    /// Returns the location a program currently uses: the one set by an environment variable, else the first default
    /// that exists, else the default it would create.
    /// </summary>
    /// <param name="tool">A program with a known store location.</param>
    /// <param name="environment">Reads an environment variable.</param>
    /// <param name="home">Absolute path of the user's home folder; may be empty.</param>
    /// <returns>An absolute path; null if there is neither a variable nor a home folder.</returns>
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
            // Used only by old versions of one program.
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

        // Expands "~" as the Hugging Face client does; a shell will already have done so.
        string Expanded(string path) => path.StartsWith("~/", StringComparison.Ordinal) ? home + path[1..] : path;
    }

    private static string? Below(string? folder, string path) =>
        string.IsNullOrEmpty(folder) ? null : Path.Combine(folder, path);
}
