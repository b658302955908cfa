using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>Selects the files of a model that each target program needs, and their paths in its model folder.</summary>
internal static class ExportFileSelector
{
    private const int MaxListed = 3;

    /// <exception cref="CommandException">The GGUF file is ambiguous, split or not stored on this node.</exception>
    public static ToolCacheLayout ForOllama(LocateReply model, string[] globs)
    {
        var files = SelectFiles(model, globs);
        var adopted = OllamaLayoutBuilder.FindAdoptedWeights(model);
        var weights = adopted ?? ChooseWeights(model, files, globs);
        var projector = FindProjector(files, weights) ?? FindProjector(ListLocal(model), weights);
        var layout = OllamaLayoutBuilder.Create(model, weights, projector);
        EnsureLocal(model, [.. layout.Files.Select(file => file.Source)]);
        var unused = model.Files.ExceptBy(layout.Files.Select(file => file.Source.Sha256), file => file.Sha256);
        return adopted is null
            ? ReportProjector(model, layout) : layout with { LeftOut = [.. unused.Select(file => file.Path)] };
    }

    private static LocatedFileInfo ChooseWeights(LocateReply model, List<LocatedFileInfo> files, string[] globs)
    {
        // A draft head counts only if it is asked for by name.
        var paths = GgufQuantisationSelector.ListWeights(model.Files.Select(file => file.Path))
            .Concat(globs.Where(glob => !GgufQuantisationSelector.IsProjector(glob)).Select(one => one.TrimStart('/')));
        var weights = files.IntersectBy(paths, file => file.Path).Where(ToolCacheLayoutBuilder.IsGguf).ToList();
        if (weights.Count > 0 && weights.TrueForAll(IsShard)) throw CreateSplitError(model, weights[0]);
        weights.RemoveAll(IsShard);
        if (weights.Count == 0)
            throw new CommandException(
                ErrorCode.NoGguf,
                $"{model.Model.Name} has no {(globs.Length > 0 ? "matching " : "")}GGUF file, and Ollama loads only " +
                "GGUF; use --to hf-cache for programs that load other formats");
        if (weights.Count > 1)
            throw new CommandException(
                ErrorCode.SeveralFiles,
                $"Ollama needs a single GGUF file, but there are {weights.Count}: choose one, for example with"
                    + FilePatterns.FormatOptions([weights[0].Path]))
            { Details = [.. weights.Select(file => file.Path)] };
        return weights[0];
    }

    /// <summary>
    /// Selects the files to export to LM Studio: those that match the globs or, without globs, the GGUF files (all
    /// files if there are none).
    /// </summary>
    /// <exception cref="CommandException">A file is not stored on this node.</exception>
    public static ToolCacheLayout ForLmStudio(LocateReply model, string[] globs)
    {
        var files = SelectFiles(model, globs);
        if (globs.Length == 0 && files.Exists(ToolCacheLayoutBuilder.IsGguf))
            files = files.FindAll(ToolCacheLayoutBuilder.IsGguf);
        if (files.Find(ToolCacheLayoutBuilder.IsGguf) is { } weights && FindProjector(files, weights) is null
            && FindProjector(ListLocal(model), weights) is { } projector) files.Add(projector);
        files = AddOtherShards(model, files);
        EnsureLocal(model, files);
        return ReportProjector(model, ToolCacheLayoutBuilder.CreateForLmStudio(model, files));
    }

    /// <exception cref="CommandException">A file is not stored on this node.</exception>
    public static ToolCacheLayout ForHubCache(LocateReply model, string[] globs)
    {
        var files = AddOtherShards(model, SelectFiles(model, globs));
        EnsureLocal(model, files);
        return ReportProjector(model, HubCacheLayoutBuilder.Create(model, files));
    }

    private static List<LocatedFileInfo> SelectFiles(LocateReply model, string[] globs) => FilePatterns.Select(
        model.Files, file => file.Path, FilePatterns.Parse(globs), model.Model.Name,
        $"'weightswarm show {ShellQuoting.Quote(model.Model.Name)}' lists its files");

    /// <summary>
    /// Adds the remaining shards of each split GGUF to the selected files, because a program needs all shards to load
    /// it.
    /// </summary>
    private static List<LocatedFileInfo> AddOtherShards(LocateReply model, List<LocatedFileInfo> files)
    {
        var all = model.Files.ToDictionary(file => file.Path);
        var shards = files.Where(IsShard).Select(file => ShardFileName.Parse(file.Path)!).DistinctBy(set => set.SetKey)
            .SelectMany(set => Enumerable.Range(1, set.Total).Select(set.GetSiblingPath))
            .Select(path => all.GetValueOrDefault(path) ?? throw new CommandException(
                ErrorCode.NotHere,
                $"{model.Model.Name} was added without '{path}', and a split GGUF needs every shard: add the whole " +
                $"model with `weightswarm add {ShellQuoting.Quote(model.Model.Name)}`"));
        return [.. files.Union(shards)];
    }

    private static CommandException CreateSplitError(LocateReply model, LocatedFileInfo shard)
    {
        var first = ShardFileName.Parse(shard.Path)!.GetSiblingPath(1);
        return new CommandException(
            ErrorCode.SplitGguf,
            $"'{shard.Path}' is one shard of a split GGUF, and Ollama loads only whole files; use --to hf-cache for " +
            $"llama.cpp, or run `weightswarm restore {ShellQuoting.Quote(model.Model.InfoHashV2)} DIR` and join the " +
            $"shards for 'ollama create' with `llama-gguf-split --merge {ShellQuoting.Quote($"DIR/{first}")} " +
            "model.gguf`");
    }

    private static bool IsShard(LocatedFileInfo file) =>
        ToolCacheLayoutBuilder.IsGguf(file) && ShardFileName.Parse(file.Path) is { Total: > 1 };

    private static void EnsureLocal(LocateReply model, List<LocatedFileInfo> files)
    {
        var missing = files.Where(file => !ToolCacheLayoutBuilder.IsLocal(file)).Select(file => file.Path).ToList();
        if (missing.Count == 0) return;
        var more = missing.Count > MaxListed ? $" and {missing.Count - MaxListed} more" : "";
        throw new CommandException(
            ErrorCode.NotHere,
            $"{missing.Count} of {files.Count} files cannot be exported, because this node does not have them as " +
            $"complete files: {string.Join(", ", missing.Take(MaxListed))}{more}; use 'weightswarm restore " +
            $"{ShellQuoting.Quote(model.Model.Name)} DIR' to download the model, or --files to select the complete " +
            "ones");
    }

    private static IEnumerable<LocatedFileInfo> ListLocal(LocateReply model) =>
        model.Files.Where(ToolCacheLayoutBuilder.IsLocal);

    private static LocatedFileInfo? FindProjector(IEnumerable<LocatedFileInfo> files, LocatedFileInfo weights) =>
        GgufQuantisationSelector.FindProjectorFor(files.Select(file => file.Path), weights.Path) is { } path
            ? files.First(file => file.Path == path) : null;

    /// <summary>Names the model's vision projector as left out if a layout has GGUF weights without one.</summary>
    private static ToolCacheLayout ReportProjector(LocateReply model, ToolCacheLayout layout)
    {
        var files = layout.Files.Select(file => file.Source).ToList();
        return files.Find(ToolCacheLayoutBuilder.IsGguf) is { } weights && FindProjector(files, weights) is null
            && FindProjector(model.Files, weights) is { } missing ? layout with { LeftOut = [missing.Path] } : layout;
    }
}
