namespace WeightSwarm.Import.Adopt;

/// <summary>The per-user and system-wide locations in which programs store models.</summary>
public static class KnownToolCaches
{
    /// <summary>Display names of the programs whose model folders are searched.</summary>
    public const string HuggingFace = "Hugging Face", Ollama = "Ollama", LmStudio = "LM Studio";

    internal const string ModelScope = "ModelScope";

    private const string LlamaCpp = "llama.cpp";

    /// <summary>
    /// Lists the programs' model folders, both the configured ones and the defaults, because moving a cache
    /// often leaves models behind. Does not check that they exist. The home path is absolute or empty.
    /// </summary>
    public static ImmutableArray<ToolCacheFolder> List(Func<string, string?> environment, string home) =>
    [
        .. ListLocations(environment, home)
            .Select(location => new ToolCacheFolder(location.Tool, location.Path))
            .DistinctBy(store => store.Path),
    ];

    /// <summary>
    /// Returns the absolute path of the model folder that a known program currently uses: the configured one, else the
    /// first default that exists, else the default it would create. Null if no location can be derived from
    /// <paramref name="environment"/> or <paramref name="home"/>.
    /// </summary>
    public static string? FindActive(string tool, Func<string, string?> environment, string home)
    {
        var locations = ListLocations(environment, home).Where(location => location.Tool == tool).ToList();
        return (locations.Find(location => location.IsConfigured)
            ?? locations.Find(location => Directory.Exists(location.Path))
            ?? locations.FirstOrDefault())?.Path;
    }

    private sealed record ToolCacheLocation(string Tool, string Path, bool IsConfigured);

    private static IEnumerable<ToolCacheLocation> ListLocations(Func<string, string?> environment, string home)
    {
        var caches = ReadVariable("XDG_CACHE_HOME") ?? CombineOrNull(home, ".cache");
        string?[] lmStudio = [CombineOrNull(home, ".lmstudio"), CombineOrNull(caches, "lm-studio")];
        (string Tool, string? Path, bool IsNamed)[] locations =
        [
            (HuggingFace, ReadVariable("HF_HUB_CACHE"), true),
            (HuggingFace, ReadVariable("HUGGINGFACE_HUB_CACHE"), true),
            (HuggingFace, CombineOrNull(ReadVariable("HF_HOME"), "hub"), true),
            (HuggingFace, CombineOrNull(caches, "huggingface/hub"), false),
            // Used only by old versions of one program.
            (HuggingFace, ReadVariable("TRANSFORMERS_CACHE"), false),
            (Ollama, ReadVariable("OLLAMA_MODELS"), true), (Ollama, CombineOrNull(home, ".ollama/models"), false),
            (Ollama, "/usr/share/ollama/.ollama/models", false), (Ollama, "/var/snap/ollama/common/models", false),
            .. LmStudioFolders.ListConfigured(home, lmStudio).Select(folder => (LmStudio, (string?)folder, true)),
            .. lmStudio.Select(data => (LmStudio, CombineOrNull(data, "models"), false)),
            (ModelScope, ReadVariable("MODELSCOPE_CACHE"), true),
            (ModelScope, CombineOrNull(home, ".cache/modelscope"), false),
            (LlamaCpp, ReadVariable("LLAMA_CACHE"), true), (LlamaCpp, CombineOrNull(caches, "llama.cpp"), false),
        ];
        return locations.Where(location => location.Path is not null)
            .Select(location => new ToolCacheLocation(location.Tool, location.Path!, location.IsNamed));

        string? ReadVariable(string variable) => environment(variable) is { Length: > 0 } path
            ? Path.TrimEndingDirectorySeparator(Path.GetFullPath(ExpandHome(path))) : null;

        // Expands "~" as the Hugging Face client does; a shell will already have done so.
        string ExpandHome(string path) => path.StartsWith("~/", StringComparison.Ordinal) ? home + path[1..] : path;
    }

    private static string? CombineOrNull(string? folder, string path) =>
        string.IsNullOrEmpty(folder) ? null : Path.Combine(folder, path);
}
