using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>Reports problems with the state folder, which holds the node's key and database.</summary>
internal sealed class StateFolderDiagnostics(StateFolder state, NodeStore store) : IDiagnosticSource
{
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot) =>
        CheckWritability().Concat(StateFolderCheck.FindProblems(state.FolderPath)).Concat(CheckRescue());

    // This has the kind and subject of the warning about a nearly full disk, so it replaces that without a new alert.
    private IEnumerable<Diagnostic> CheckWritability()
    {
        if (store.Writability.Check() is not { } fault) yield break;
        var problem = StateFolderCheck.Describe(state.FolderPath, fault);
        yield return problem with
        {
            Text = $"{problem.Text}. The node serves its copies, but fetches and erases nothing until it can save " +
                "its database",
        };
    }

    private IEnumerable<Diagnostic> CheckRescue()
    {
        if (store.LastRecovery is not { } rescue) return [];
        // The state folder may have moved since the rescue.
        var damaged = Path.Combine(state.FolderPath, Path.GetFileName(rescue.Aside));
        return File.Exists(damaged) ? [FromRescue(rescue, damaged)] : [];
    }

    private Diagnostic FromRescue(DatabaseRecoveryInfo rescue, string damaged)
    {
        var from = rescue.CopyMs is { } copy
            ? $"its backup of {FormatTime(copy)}"
            : "what could still be read from the damaged file and the node's folders";
        var suspect = store.Scrubs.CountSuspect();
        var progress = suspect == 0 ? ""
            : string.Create(CultureInfo.InvariantCulture, $" ({suspect} {(suspect == 1 ? "part" : "parts")} to go)");
        return new Diagnostic(
            DiagnosticKinds.DatabaseRescued, "",
            $"The database was damaged, and was recovered at {FormatTime(rescue.AtMs)} from {from}; the node " +
            $"verifies its copies again before announcing them{progress}",
            $"Check the disk's health (`sudo smartctl -a DEVICE`{ContainerEnvironment.OnHost}). Check that " +
            "`weightswarm network`, `weightswarm donate` and `weightswarm limits` show what you expect. " +
            "This problem clears when the damaged database is deleted. The node does that later; to do it now, run " +
            $"`{ContainerEnvironment.Sudo}rm {ShellQuoting.Quote(damaged)}`")
        {
            SinceMs = rescue.AtMs,
        };
    }

    private static string FormatTime(long unixMs) => DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
        .ToString("yyyy-MM-dd HH:mm 'UTC'", CultureInfo.InvariantCulture);
}
