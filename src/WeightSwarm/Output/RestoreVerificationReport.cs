using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints the result of <c>restore --verify</c>.</summary>
internal static class RestoreVerificationReport
{
    private static readonly string[] _states = ["intact", "corrupt", "missing", "wrong-size", "unreadable"];

    /// <summary>Prints the result and returns success only if every file is intact.</summary>
    public static ExitCode Print(CliSession session, RestoreResult result)
    {
        session.Print("restore-verify",
            json =>
            {
                ModelJsonFields.WriteObject(json, result.Model);
                json.WriteString("folder", result.Folder);
                json.WriteObjects("files", result.Verdicts, (item, file) =>
                {
                    item.WriteString("path", file.Path);
                    item.WriteNumber("bytes", file.Bytes);
                    item.WriteString("state", file.State);
                    item.WriteOptional("detail", file.Detail);
                });
                json.WriteStartObject("summary");
                foreach (var state in _states) json.WriteNumber(state.Replace('-', '_'), CountFiles(result, state));
                json.WriteEndObject();
                GitCommitProofReport.WriteObject(json, result.Proof);
            },
            text => WriteText(text, result));
        return result.Verdicts.All(file => file.State == "intact") ? ExitCode.Ok : ExitCode.VerificationFailed;
    }

    private static void WriteText(TextOutput text, RestoreResult result)
    {
        var table = new Table("STATE", "FILE");
        foreach (var file in result.Verdicts) table.Add(file.State, file.Path);
        text.Table(table);
        text.Line();
        text.Line($"{result.Model.Name}@{result.Model.Revision} in {result.Folder}: "
            + string.Join(", ", _states.Where(state => CountFiles(result, state) > 0)
                .Select(state => $"{Plural.Format((ulong)CountFiles(result, state), "file")} {state}")));
        if (GitCommitProofReport.FormatResult("The intact files", result.Proof) is { Length: > 0 } proof)
            text.Line(proof);
    }

    private static int CountFiles(RestoreResult result, string state) =>
        result.Verdicts.Count(file => file.State == state);
}
