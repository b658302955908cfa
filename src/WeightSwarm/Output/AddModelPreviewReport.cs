using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints what <c>add</c> would publish, before anything is added.</summary>
internal static class AddModelPreviewReport
{
    private const int MaxFiles = 12;

    /// <summary>Prints the preview and returns the exit code of the first problem.</summary>
    public static ExitCode Print(CliSession session, PreviewReply preview)
    {
        session.Print(preview, text => Write(text, preview));
        return preview.Models.FirstOrDefault(model => model.Problem is not null) is { } bad
            ? (ExitCode)bad.Problem.ExitCode
            : ExitCode.Ok;
    }

    public static void Write(TextOutput text, PreviewReply preview)
    {
        foreach (var model in preview.Models)
        {
            text.Line(GetHeadline(model));
            if (model.Problem is not null) continue;
            text.Field(model.Path.Contains("://", StringComparison.Ordinal) ? "Page" : "Folder", model.Path);
            text.Field("Licence", DisplayFormatter.OrDash(model.Licence));
            text.Field("Size", $"{ByteSize.FormatCompact(model.Bytes)} in {Plural.Format(model.Files, "file")}");
            foreach (var file in model.Largest.Take(MaxFiles))
                text.Hanging($"  {ByteSize.FormatCompact(file.Bytes),10}  ", file.Path);
            if (model.Files > MaxFiles) text.Line($"  and {Plural.Format(model.Files - MaxFiles, "smaller file")}");
            foreach (var needed in model.Needed)
                text.Field("Needs",
                    $"{ModelDependencyFormatter.FormatName(needed)}: {ModelDependencyFormatter.FormatState(needed)}");
            text.Notes(model.Notes);
        }
    }

    /// <summary>Prefixes a problem with its path, unless the message already contains it.</summary>
    public static string FormatProblem(string path, string problem) =>
        problem.Contains(path, StringComparison.Ordinal) ? problem : $"{path}: {problem}";

    private static string GetHeadline(PreviewInfo model)
    {
        if (model.Problem is { } problem) return $"Cannot be added: {FormatProblem(model.Path, problem.Message)}";
        var name = model.Revision.Length > 0 ? $"{model.Name}@{DisplayFormatter.Abbreviate(model.Revision)}"
            : model.Name;
        return model.Held ? $"Already shared and unchanged: {model.Alike}"
            : model.Alike == $"{model.Name}@{model.Revision}" ? $"{name}: already catalogued"
            : model.Name.Length == 0 ? $"This seems to be {model.Alike}, which is already in the catalogue"
            : model.Alike.Length > 0 ? $"{name}: seems to be {model.Alike}, which is already in the catalogue"
            : $"{name}: new to the catalogue";
    }
}
