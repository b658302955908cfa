using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

internal static class AddedModelsReport
{
    /// <summary>
    /// Prints the added models. In JSON, one is the top-level object; several form a "models" list.
    /// <paramref name="references"/> are the names under which they were requested, which are no longer missing.
    /// </summary>
    public static ExitCode Print(CliSession session, IReadOnlyList<AddResult> results, params string[] references) =>
        session.Print(
            results is [var only] ? only : new AddOutput { Models = { results } },
            text => WriteAll(text, results, references));

    /// <summary>Prints the models that <c>adopt</c> shared. The JSON output also lists those that it skipped.</summary>
    public static void PrintAdopted(
        CliSession session, IReadOnlyList<AddResult> results, IReadOnlyList<SkippedModel> skipped) =>
        session.Print(new AdoptOutput { Models = { results }, Skipped = { skipped } }, text => WriteAll(text, results));

    private static void WriteAll(TextOutput text, IReadOnlyList<AddResult> results, params string[] references)
    {
        var added = results.Select(result => result.Model.Name).Concat(references).ToList();
        if (results.Count > 1) WriteSeveral(text, results);
        else foreach (var result in results) Write(text, result);
        // Each figure covers the whole network at the time that its model was added.
        if (results.MaxBy(result => result.SpaceNeededBytes) is { } neediest)
            SpaceShortfallReport.WriteText(
                text, neediest.SpaceForNextCopy, neediest.SpaceNeededBytes, neediest.Obstacle);
        FindabilityReport.Write(text, results);
        foreach (var (model, needed) in results
            .SelectMany(result => result.Needed, (result, needed) => (result.Model.Name, Needed: needed))
            .Where(one => ReplyStateReader.IsMissing(one.Needed))
            .Where(one => !added.Exists(name => IsSameName(name, one.Needed.GetReference())))
            .DistinctBy(one => one.Needed.GetReference()))
            text.Line($"{(results.Count > 1 ? model : "It")} also needs " +
                $"{ModelDependencyFormatter.FormatName(needed)}: {ModelDependencyFormatter.FormatRemedy(needed)}");
    }

    private static void WriteSeveral(TextOutput text, IReadOnlyList<AddResult> results)
    {
        foreach (var result in results)
            if (text.IsWide) Write(text, result);
            else WriteRow(text, result);
        if (!text.IsWide)
            ModelListSummary.WriteNotes(text, [.. results.Select(one => (one.Model.Name, one.Notes.AsEnumerable()))]);
        text.Field("Total", $"{ModelListSummary.FormatTotal([.. results.Select(one => one.Model.Bytes)])}; " +
            $"`weightswarm {(results.Any(one => one.Proposed) ? "proposals" : "health")}` shows their state");
    }

    private static void WriteRow(TextOutput text, AddResult result)
    {
        var model = result.Model;
        var cautions = WeightMetadataPrinter.ListCautions(result.Facts);
        if (result is { Preserved: true, Holders: 0 }) cautions = cautions.Append("no complete copy is online");
        if (model.Arriving is { } arrival) cautions = cautions.Append(ModelStatusText.FormatArrival(arrival));
        text.Line($"{GetHeadline(result)} {model.GetLabel(DisplayFormatter.Abbreviate(model.Revision))}, " +
            string.Join("; ", cautions.Prepend(ByteSize.FormatCompact(model.Bytes))));
    }

    private static void Write(TextOutput text, AddResult result)
    {
        var model = result.Model;
        text.Line($"{GetHeadline(result)} {model.GetLabel(DisplayFormatter.Abbreviate(model.Revision))}");
        text.Field("ID", model.InfoHashV2);
        text.Field("Size", $"{ByteSize.FormatCompact(model.Bytes)} in {Plural.Format(model.Files, "file")}"
            + (text.ShowsDetails ? $", {Plural.Format(model.Slices, "part")}" : ""));
        text.WriteWeightMetadata(model, result.Facts);
        var isElsewhere = result is { LacksParts: true } or { Preserved: true, Held: false };
        if (model.Arriving is { } arrival) text.Field("Arriving", ModelStatusText.DescribeArrived(arrival));
        else
            text.Field(
                text.IsTerminal ? "Stored on" : "Holders",
                $"{Plural.Format(result.Holders, "node")} online with a complete copy"
                + (isElsewhere ? "" : ", including this one"));
        text.Field("Copies", $"{model.TargetCopies} is the target" + (result.Proposed
            ? ", if the proposal is accepted; `weightswarm proposals` shows its status"
            : $"; `weightswarm health {ShellQuoting.Quote(model.GetLabel())}` shows how many exist"));
        text.Notes(result.Notes);
    }

    private static bool IsSameName(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);

    private static string GetHeadline(AddResult result) => result switch
    {
        { Model.Arriving: not null, Existing: true } => "Already arriving:",
        { Preserved: true, Existing: true } => "Already in the network, so nothing was fetched:",
        { Preserved: true } => result.Proposed ? "Proposed" : "Added",
        { Held: true } => "Already shared and unchanged:",
        { Existing: true } => "Joined",
        { Proposed: true } => "Proposed",
        _ => "Added",
    };
}
