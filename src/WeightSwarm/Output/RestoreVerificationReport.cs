using WeightSwarm.Control.Replies;
using WeightSwarm.Export.Restore;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the result of <c>restore --verify</c>.</summary>
internal static class RestoreVerificationReport
{
    private static readonly string[] _states = ["intact", "corrupt", "missing", "wrong-size", "unreadable"];

    /// <summary>Prints the result and returns success only if every file is intact.</summary>
    public static ExitCode Print(CliSession session, RestoreResult result)
    {
        var output = new RestoreVerifyOutput
        {
            Model = result.Model,
            Folder = result.Folder,
            Files = { result.Verdicts },
            Intact = CountFiles(result, "intact"),
            Corrupt = CountFiles(result, "corrupt"),
            Missing = CountFiles(result, "missing"),
            WrongSize = CountFiles(result, "wrong-size"),
            Unreadable = CountFiles(result, "unreadable"),
            Proof = GitCommitProofReport.GetIfValid(result.Proof),
        };
        session.Print(output, text => WriteText(text, result));
        return result.Verdicts.All(file => file.GetState() == FileVerificationStatus.Intact)
            ? ExitCode.Ok : ExitCode.VerificationFailed;
    }

    /// <summary>Formats NAME@REVISION, or the torrent's name for a magnet link, which has no revision.</summary>
    public static string FormatName(ModelInfo model) =>
        model.Revision.Length > 0 ? model.GetLabel(model.Revision) : $"the torrent {model.Name}";

    private static void WriteText(TextOutput text, RestoreResult result)
    {
        var table = new Table("STATE", "FILE");
        foreach (var file in result.Verdicts) table.Add(file.State, file.Path);
        text.Table(table);
        text.Line();
        text.Line($"{FormatName(result.Model)} in {result.Folder}: "
            + string.Join(", ", _states.Where(state => CountFiles(result, state) > 0)
                .Select(state => $"{Plural.Format((ulong)CountFiles(result, state), "file")} {state}")));
        if (GitCommitProofReport.FormatResult("The intact files", result.Proof) is { Length: > 0 } proof)
            text.Line(proof);
    }

    private static int CountFiles(RestoreResult result, string state) =>
        result.Verdicts.Count(file => file.State == state);
}
