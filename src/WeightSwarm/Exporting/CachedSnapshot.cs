using WeightSwarm.Core.Content.Weights;

namespace WeightSwarm.Cli.Exporting;

/// <summary>A file of a snapshot. <c>Target</c> is the absolute path of its blob.</summary>
internal sealed record CachedSnapshotFile(string Path, long Bytes, string Target)
{
    public string Extension => ModelFileNames.GetExtension(Path);

    public bool IsGguf => Extension == ".gguf";

    public bool IsVocabulary => Path is "tokenizer.json" or "vocab.json" or "vocab.txt"
        || Extension is ".model" or ".tiktoken";

    /// <summary>The name by which llama.cpp selects a GGUF file. Shards have the same one.</summary>
    public string Quantisation => GgufQuantisationSelector.IsProjector(Path) ? "projector"
        : GgufQuantisationSelector.ListTags([Path]) is [var tag] ? tag.ToUpperInvariant() : Path;
}

/// <summary>The files that a Hugging Face cache really has of one commit.</summary>
internal sealed record CachedSnapshot(string Commit, List<CachedSnapshotFile> Files)
{
    private const int PlaceholderRatio = 5;

    /// <summary>The weights, except for sets of shards whose download is unfinished.</summary>
    public List<CachedSnapshotFile> Weights { get; } =
    [
        .. Files.Where(file => file.Bytes > 0 && WeightFiles.IsWeights(file.Path, file.Bytes))
            .GroupBy(file => ModelFileNames.GetSetKey(file.Path))
            .Where(set => set.Count() >= (ShardFileName.Parse(set.First().Path)?.Total ?? 1)).SelectMany(set => set),
    ];

    /// <summary>Reads a snapshot. It is empty if the commit, which may come from a damaged file, is invalid.</summary>
    public static CachedSnapshot Read(ExportFolder repository, string commit)
    {
        if (commit.Length is 0 or > 40 || !commit.All(char.IsAsciiHexDigit)) return new("", []);
        var folder = $"snapshots/{commit}";
        List<CachedSnapshotFile> files = [];
        foreach (var path in repository.List(folder))
            if (repository.GetSize($"{folder}/{path}") is { } bytes)
                files.Add(new(path, bytes, repository.GetTarget($"{folder}/{path}")));
        return new(commit, files);
    }

    /// <summary>
    /// Whether a program that could load the exported snapshot can probably load this one. A newer commit may have
    /// other shards or another format, so the names of the weights need not match.
    /// </summary>
    public bool WorksLike(CachedSnapshot exported)
    {
        var missing = exported.Files.ExceptBy(Files.Select(file => file.Path), file => file.Path).ToList();
        if (exported.Weights.Count == 0) return Weights.Count > 0 || (Files.Count > 0 && !missing.Exists(IsEssential));
        if (Weights.Count == 0 || IsPlaceholderFor(exported)) return false;
        if (!exported.Weights.Exists(IsLoadedByDefault)) return true;
        return Weights.Exists(IsLoadedByDefault)
            && !missing.Exists(file => file.Path is "config.json" or "adapter_config.json");
    }

    /// <summary>Whether it lacks the exported code or tokenizer, and has nothing of its own but notices.</summary>
    public bool IsFragmentOf(CachedSnapshot exported) =>
        Files.Except(exported.Files).All(file => file.Extension == ".md")
        && exported.Files.Except(Files).Any(IsCodeOrOnlyVocabulary);

    /// <summary>Lists the GGUF files of the quantisations that another snapshot lacks.</summary>
    public List<CachedSnapshotFile> ListQuantisationsMissingFrom(CachedSnapshot other)
    {
        var present = other.Weights.Where(file => file.IsGguf).Select(file => file.Quantisation).ToHashSet();
        return Weights.FindAll(file => file.IsGguf && !present.Contains(file.Quantisation));
    }

    private bool IsCodeOrOnlyVocabulary(CachedSnapshotFile missing) =>
        missing.Extension == ".py" || (missing.IsVocabulary && !Files.Exists(file => file.IsVocabulary));

    // In a repository without weights, that includes any kind of file of which none is left.
    private bool IsEssential(CachedSnapshotFile missing) => IsCodeOrOnlyVocabulary(missing)
        || (missing.Extension is not ("" or ".md" or ".gitattributes")
            && !Files.Exists(file => file.Extension == missing.Extension));

    private bool IsPlaceholderFor(CachedSnapshot exported)
    {
        var sizes = exported.Weights.ToDictionary(file => file.Path, file => file.Bytes);
        var smallestSet = exported.Weights.GroupBy(file => ModelFileNames.GetSetKey(file.Path))
            .Min(set => set.Sum(file => file.Bytes));
        return Weights.Sum(file => file.Bytes) < smallestSet / PlaceholderRatio
            || Weights.TrueForAll(file => file.Bytes < sizes.GetValueOrDefault(file.Path) / PlaceholderRatio);
    }

    private static bool IsLoadedByDefault(CachedSnapshotFile file) =>
        file.Extension is ".safetensors" or ".bin" && !file.Path.Contains('/', StringComparison.Ordinal);
}
