using WeightSwarm.Control.Adding;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints what <c>add</c> would publish, before anything is added.</summary>
internal static class AddModelPreviewReport
{
    /// <summary>Prints the preview and returns the exit code of the first problem.</summary>
    public static ExitCode Print(CliSession session, PreviewReply preview)
    {
        session.Print(preview, text => Write(text, preview));
        if (preview.Models.FirstOrDefault(model => model.Problem is not null) is { } bad)
            return (ExitCode)bad.Problem.ExitCode;
        return preview.Models.Any(model => model.Missing.Count > 0) ? ExitCode.Incomplete : ExitCode.Ok;
    }

    public static void Write(TextOutput text, PreviewReply preview)
    {
        WriteModels(text, preview);
        WriteTotal(text, preview);
    }

    /// <summary>Writes the dependencies of a preview's models. They share those models' limits.</summary>
    public static void WriteDependencies(TextOutput text, PreviewReply preview, IReadOnlyList<PreviewInfo> needed)
    {
        WriteModels(text, new PreviewReply { Models = { needed } });
        WriteTotal(text, new PreviewReply(preview) { Models = { needed } });
    }

    private static void WriteModels(TextOutput text, PreviewReply preview)
    {
        var valid = preview.Models.Where(model => model.Problem is null).ToList();
        if (ModelListSummary.Applies(text, preview.Models.Count)) WriteRows(text, preview, valid);
        else WriteDetails(text, preview);
        foreach (var model in valid.Where(model => model.Obstacle is not null))
            text.Field("Warning", $"cannot be added as it is: {model.Obstacle.Message}");
        if (PrePublishNotices.DescribeProposals(valid.ConvertAll(model => model.Proposal)) is { } notice)
            text.Line(notice);
    }

    private static void WriteTotal(TextOutput text, PreviewReply preview)
    {
        if (preview.Models.Count < 2) return;
        var valid = preview.Models.Where(model => model.Problem is null).ToList();
        var sizes = valid.Where(model => model.Alike.Length == 0).Select(model => model.Bytes).ToList();
        text.Field("Total", $"{ModelListSummary.FormatTotal(sizes)}, new to the catalogue"
            + (valid.Count > sizes.Count ? $"; {valid.Count - sizes.Count} already catalogued" : ""));
        var bytes = sizes.Sum(size => (decimal)size);
        if (preview.HasFreeBytes && bytes > preview.FreeBytes)
            Warn($"only {ByteSize.FormatCompact(preview.FreeBytes)} of donated space is free");
        if (preview.HasBudgetBytes && bytes > preview.BudgetBytes)
            Warn($"only {ByteSize.FormatCompact(preview.BudgetBytes)} of this curator's budget is left");
        if (preview.HasProposalsLeft && sizes.Count > preview.ProposalsLeft)
            Warn($"this node may propose only {preview.ProposalsLeft} more until a curator accepts some");

        void Warn(string limit) => text.Field("Warning", $"{limit}, so some of these models may not be added");
    }

    private static void WriteRows(TextOutput text, PreviewReply preview, List<PreviewInfo> valid)
    {
        var table = new Table("MODEL", ">SIZE", "LICENCE", "?STATE");
        foreach (var model in valid)
            table.Add(
                model.Name.Length > 0 ? model.Name : model.Alike, ByteSize.FormatCompact(model.Bytes),
                DisplayFormatter.OrDash(model.Licence), model.Alike.Length > 0 ? "catalogued" : "new");
        text.Table(table);
        text.Line("(--wide shows each model's files and notes)");
        ModelListSummary.WriteNotes(text, [.. valid.Select(model => (model.Name, model.Notes.AsEnumerable()))]);
        foreach (var model in preview.Models.Where(model => model.Problem is not null)) text.Line(GetHeadline(model));
    }

    private static void WriteDetails(TextOutput text, PreviewReply preview)
    {
        foreach (var model in preview.Models)
        {
            text.Line(GetHeadline(model));
            if (model.Problem is not null) continue;
            if (model.Path.Length > 0)
                text.Field(model.Path.Contains("://", StringComparison.Ordinal) ? "Page" : "Folder", model.Path);
            text.Field("Licence", DisplayFormatter.OrDash(model.Licence));
            text.Field("Size", $"{ByteSize.FormatCompact(model.Bytes)} in {Plural.Format(model.Files, "file")}");
            foreach (var line in model.Lines) text.Hanging($"  {ByteSize.FormatCompact(line.Bytes),10}  ", line.Path);
            var rest = model.Files - model.Lines.Sum(line => line.OtherFiles + 1L);
            if (model.Lines.Count > 0 && rest > 0) text.Line($"  and {Plural.Format(rest, "other file")}");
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
