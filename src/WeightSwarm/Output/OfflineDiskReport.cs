using WeightSwarm.Core.Content.Models;
using WeightSwarm.Export.Offline;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the models and missing byte ranges found on donated disks, read without a daemon.</summary>
internal static class OfflineDiskReport
{
    public static void Print(
        CliSession session, IReadOnlyList<ModelCompletenessReport> models, bool verified, IEnumerable<string> warnings)
    {
        var output = new ListDisksOutput
        {
            Verified = verified,
            Models = { models.Select(model => ToMessage(model, verified)) },
            Warnings = { warnings },
        };
        session.Print(output, text => WriteText(text, models, verified));
        foreach (var model in models.Where(model => model.Problem.Length > 0))
            session.PrintHint(
                $"{model.Folders[0]}: {model.Problem}. Try another disk that stores part of this model: each has the " +
                "metadata");
        if (!verified && models.Count > 0)
            session.PrintHint(
                "The FOUND column is estimated from allocated disk blocks; --verify reads and checks the data.");
    }

    /// <summary>Creates the error for an incomplete restore, with one line per missing range.</summary>
    public static CommandException ExplainMissing(
        string problem, string folder, IReadOnlyList<MissingFileRange> missing, IEnumerable<string> warnings) => new(
        ErrorCode.Incomplete,
        $"{problem}: " +
        $"{ByteSize.FormatCompact((ulong)missing.Sum(r => r.Bytes))} in " +
        $"{Plural.Format((ulong)missing.DistinctBy(r => r.Path).Count(), "file")} is missing or damaged. The rest is " +
        $"kept in a hidden folder in {folder}: run the command again with other disks to complete it, or " +
        "choose complete files with --files")
        { Details = [.. missing.Select(Describe), .. warnings] };

    private static string Describe(MissingFileRange range) =>
        $"{range.Path}: bytes {range.Offset}-{range.Offset + range.Bytes - 1} missing " +
        $"({DisplayFormatter.FormatSliceRange((uint)range.FirstSlice, (uint)range.LastSlice)})";

    private static string GetState(ModelCompletenessReport model, bool verified) => model.Missing switch
    {
        null => "no-metadata",
        { Count: > 0 } => "partial",
        _ when model.Problem.Length > 0 => "partial",
        _ => verified ? "complete" : "unchecked",
    };

    private static void WriteText(TextOutput text, IReadOnlyList<ModelCompletenessReport> models, bool verified)
    {
        if (models.Count == 0)
        {
            text.Line("No models were found.");
            return;
        }
        var table = new Table("NAME", "?REVISION", "?ID", "?>SIZE", ">FOUND", "STATE");
        foreach (var model in models)
            table.Add(
                ModelLabels.Format(model.Entry?.Model ?? "-", model.Selection),
                DisplayFormatter.Abbreviate(model.Entry?.Revision ?? "-"),
                DisplayFormatter.Abbreviate(model.Id),
                FormatSize(model.Entry?.Bytes), FormatSize(model.PresentBytes), GetState(model, verified));
        text.Table(table);
        foreach (var model in text.IsWide ? models : [])
        {
            text.Line();
            text.Line($"{model.Entry?.Model ?? model.Id}:");
            foreach (var line in model.Folders.Concat((model.Missing ?? []).Select(Describe)))
                text.Unwrapped($"  {line}");
        }
    }

    private static string FormatSize(long? bytes) => bytes is null ? "-" : ByteSize.FormatCompact((ulong)bytes);

    private static ModelOnDisks ToMessage(ModelCompletenessReport model, bool verified)
    {
        var message = new ModelOnDisks
        {
            Name = model.Entry?.Model ?? "",
            Revision = model.Entry?.Revision ?? "",
            InfoHashV2 = model.Id,
            Licence = model.Entry?.Licence ?? "",
            Source = model.Entry?.Source ?? "",
            Origin = model.Entry?.Origin ?? "",
            State = GetState(model, verified),
            Problem = model.Problem,
            Folders = { model.Folders },
        };
        if (model.Entry is { } entry) message.Bytes = entry.Bytes;
        if (model.PresentBytes is { } found) message.BytesFound = found;
        message.MissingRanges.Add((model.Missing ?? []).Select(
            range => new MissingBytes { Path = range.Path, Offset = range.Offset, Bytes = range.Bytes }));
        return message;
    }
}
