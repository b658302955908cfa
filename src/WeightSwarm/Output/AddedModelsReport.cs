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
        if (ModelListSummary.Applies(text, results.Count)) WriteRows(text, results);
        else foreach (var result in results) Write(text, result);
        FindabilityReport.Write(text, results);
        foreach (var needed in results.SelectMany(result => result.Needed).Where(ReplyStateReader.IsMissing)
            .Where(needed => !added.Exists(name => IsSameName(name, needed.GetReference())))
            .DistinctBy(needed => needed.GetReference()))
            text.Line($"It also needs {ModelDependencyFormatter.FormatName(needed)}: " +
                $"{ModelDependencyFormatter.FormatRemedy(needed)}");
    }

    private static void WriteRows(TextOutput text, IReadOnlyList<AddResult> results)
    {
        foreach (var one in results)
            text.Line($"{GetHeadline(one)} {one.Model.Name}@{DisplayFormatter.Abbreviate(one.Model.Revision)}, " +
                ByteSize.FormatCompact(one.Model.Bytes));
        ModelListSummary.WriteNotes(text, results.SelectMany(one => one.Notes, (one, note) => (one.Model.Name, note)));
        text.Field("Total", $"{ModelListSummary.FormatTotal([.. results.Select(one => one.Model.Bytes)])}; " +
            $"`weightswarm {(results.Any(one => one.Proposed) ? "proposals" : "health")}` shows their state");
        SpaceShortfallReport.WriteText(text, results.Max(one => one.SpaceNeededBytes), results[^1].Obstacle);
    }

    private static void Write(TextOutput text, AddResult result)
    {
        var model = result.Model;
        text.Line($"{GetHeadline(result)} {model.Name}@{DisplayFormatter.Abbreviate(model.Revision)}");
        text.Field("ID", model.InfoHashV2);
        text.Field("Size", $"{ByteSize.FormatCompact(model.Bytes)} in {Plural.Format(model.Files, "file")}"
            + (text.ShowsDetails ? $", {Plural.Format(model.Slices, "part")}" : ""));
        text.WriteWeightMetadata(model, result.Facts);
        text.Field(
            text.IsTerminal ? "Stored on" : "Holders",
            $"{Plural.Format(result.Holders, "node")} online with a complete copy"
            + (result.Preserved && !result.Held ? "" : ", including this one"));
        text.Field("Copies", $"{model.TargetCopies} is the target" + (result.Proposed
            ? ", if the proposal is accepted; `weightswarm proposals` shows its status"
            : $"; `weightswarm health {ShellQuoting.Quote(model.Name)}` shows how many exist"));
        SpaceShortfallReport.WriteText(text, result.SpaceNeededBytes, result.Obstacle);
        text.Notes(result.Notes);
    }

    private static bool IsSameName(string left, string right) => left.Equals(right, StringComparison.OrdinalIgnoreCase);

    private static string GetHeadline(AddResult result) => result switch
    {
        { Preserved: true, Existing: true } => "Already in the network, so nothing was fetched:",
        { Preserved: true } => result.Proposed ? "Proposed" : "Added",
        { Held: true } => "Already shared and unchanged:",
        { Existing: true } => "Joined",
        { Proposed: true } => "Proposed",
        _ => "Added",
    };
}
