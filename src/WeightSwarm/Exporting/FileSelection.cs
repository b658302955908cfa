using WeightSwarm.Node.Export.ToolCaches;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Exporting;

/// <summary>Which files of a model another program gets.</summary>
internal static class FileSelection
{
    private const int MaxNamed = 3;

    // So llama.cpp's converter calls what has a model see images.
    private const string Projector = "mmproj";

    /// <summary>How Ollama gets the model.</summary>
    /// <exception cref="CliException">It is not clear which file is meant, or it is not here.</exception>
    public static StoreLayout ForOllama(LocateReply model, string[] globs)
    {
        var files = Chosen(model, globs).Where(StoreLayouts.IsGguf).ToList();
        var projectors = files.Where(IsProjector).ToList();
        var weights = files.Except(projectors).ToList();
        if (weights.Count == 0)
            throw new CliException(
                ExitCode.Refused, "no-gguf",
                $"{model.Model.Name} has no GGUF file{(globs.Length > 0 ? " of that name" : "")}, and Ollama loads no "
                    + "others; --to hf-cache is for programs that do");
        if (weights.Count > 1)
            throw new CliException(
                ExitCode.Usage, "several-files",
                $"Ollama takes one GGUF file, and here are {weights.Count}: choose one, as with --files "
                    + ShellText.Word(weights[0].Path))
            { Details = [.. weights.Select(file => file.Path)] };
        var projector = projectors.Count == 1 ? projectors[0] : null;
        CheckHere(model, projector is null ? weights : [weights[0], projector]);
        return StoreLayouts.OllamaOf(model, weights[0], projector);
    }

    /// <summary>How LM Studio gets it: of a model with GGUF files, those.</summary>
    /// <exception cref="CliException">A file is not here.</exception>
    public static StoreLayout ForLmStudio(LocateReply model, string[] globs)
    {
        var files = Chosen(model, globs);
        if (globs.Length == 0 && files.Exists(StoreLayouts.IsGguf)) files = files.FindAll(StoreLayouts.IsGguf);
        CheckHere(model, files);
        return StoreLayouts.LmStudioOf(model, files);
    }

    /// <summary>How the cache of the hub's clients gets it.</summary>
    /// <exception cref="CliException">A file is not here.</exception>
    public static StoreLayout ForHubCache(LocateReply model, string[] globs)
    {
        var files = Chosen(model, globs);
        CheckHere(model, files);
        return StoreLayouts.HubCacheOf(model, files);
    }

    private static List<LocatedFileInfo> Chosen(LocateReply model, string[] globs)
    {
        var chosen = globs.Length == 0 ? [.. model.Files] : StoreLayouts.Matching(model.Files, globs).ToList();
        if (chosen.Count > 0) return chosen;
        throw new CliException(
            ExitCode.NotFound, "no-such-file",
            $"{model.Model.Name} has no file that matches {string.Join(" or ", globs.Select(glob => $"'{glob}'"))}; "
                + $"'weightswarm show {ShellText.Word(model.Model.Name)}' lists its files");
    }

    private static void CheckHere(LocateReply model, List<LocatedFileInfo> files)
    {
        var lacking = files.Where(file => file.Bytes > 0 && file.Place.Length == 0).Select(file => file.Path).ToList();
        if (lacking.Count == 0) return;
        var more = lacking.Count > MaxNamed ? $" and {lacking.Count - MaxNamed} more" : "";
        throw new CliException(
            ExitCode.Incomplete, "not-here",
            $"{lacking.Count} of {files.Count} files are not whole on this node: "
                + $"{string.Join(", ", lacking.Take(MaxNamed))}{more}; "
                + $"'weightswarm restore {ShellText.Word(model.Model.Name)} DIR' "
                + "fetches the model into a folder, and --files chooses those that are here");
    }

    private static bool IsProjector(LocatedFileInfo file) =>
        file.Path.Contains(Projector, StringComparison.OrdinalIgnoreCase);
}
