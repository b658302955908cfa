using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Prints settings, their sources and their errors for <c>config</c>.</summary>
internal static class SettingsReport
{
    public static void Print(CliSession session, SettingsReply reply, bool isRunning) => session.Print(
        new ConfigOutput { Settings = reply, Running = isRunning }, text =>
        {
            text.Line($"Configuration file: {FormatFile(reply)}");
            if (!isRunning) text.Line("These are the settings that a daemon would start with, not a running daemon's.");
            text.Line();
            var table = new Table("SETTING", "VALUE", "FROM");
            foreach (var setting in reply.Settings)
                table.Add(setting.Name, DisplayFormatter.OrDash(setting.Value), FormatSource(setting));
            text.Table(table);
            if (reply.Faults.Count == 0) return;
            text.Line();
            text.Line(isRunning ? "The configuration has errors, so the previous settings remain in effect:"
                : "The configuration has errors, so the daemon will not start:");
            foreach (var fault in reply.Faults) text.Line($"  {FormatFault(fault)}");
        });

    /// <summary>
    /// Prints the errors in the configuration file as read by this command, and whether the running daemon has loaded
    /// it. <paramref name="running"/> is null if no daemon uses this file.
    /// </summary>
    public static ExitCode PrintCheck(CliSession session, SettingsReply read, SettingsReply? running)
    {
        var isNewer = running is not null && new[] { read.File, read.SharedFile }.Where(File.Exists).Any(
            file => new DateTimeOffset(File.GetLastWriteTimeUtc(file)).ToUnixTimeMilliseconds() > (long)running.ReadMs);
        var hasOnlyShared = read is { HasFile: false, SharedFile.Length: > 0 };
        var output = new ConfigCheckOutput
        {
            File = hasOnlyShared ? read.SharedFile : read.File,
            Exists = read.HasFile || hasOnlyShared,
            Errors = { read.Faults },
            ReloadNeeded = isNewer,
            ErrorsOfLastReload = { running?.Faults ?? [] },
        };
        session.Print(output, text =>
        {
            foreach (var fault in read.Faults) text.Line(FormatFault(fault));
            if (read.Faults.Count == 0) text.Line($"{FormatFile(read)}: no errors");
            if (running is null) return;
            if (read.Faults.Count == 0 && running.Faults.Count > 0)
            {
                // The file has been fixed since, or the daemon's user cannot read it.
                text.Line("The daemon found errors at its last reload and changed nothing:");
                foreach (var fault in running.Faults) text.Line($"  {FormatFault(fault)}");
            }
            if (isNewer && read.Faults.Count == 0)
                text.Line("The daemon has not loaded the changes yet: run 'weightswarm config reload'");
            else if (isNewer) text.Line("The daemon is still using the previous settings.");
            WritePendingRestart(text, running);
        });
        return read.Faults.Count == 0 ? ExitCode.Ok : ExitCode.Usage;
    }

    /// <summary>Confirms a reload and lists the settings that need a restart.</summary>
    public static void PrintReload(CliSession session, SettingsReply reply) => session.Print(
        new ConfigOutput { Settings = reply, Running = true }, text =>
        {
            text.Line($"Reloaded the settings. Configuration file: {FormatFile(reply)}");
            WritePendingRestart(text, reply);
            foreach (var setting in reply.Settings.Where(setting => setting is { Item: 0, Problem.Length: > 0 }))
                text.Line($"{setting.Name} could not be applied: {setting.Problem}");
        });

    public static string FormatFault(SettingFaultInfo fault) => fault.Setting.Length == 0 || fault.Line == 0
        ? $"{fault.Place}: {fault.Message}" : $"{fault.Place}: {fault.Setting}: {fault.Message}";

    private static void WritePendingRestart(TextOutput text, SettingsReply reply)
    {
        foreach (var setting in reply.Settings.Where(setting => setting.Restart is not null))
            text.Line($"{setting.Name} will be {DisplayFormatter.OrDash(setting.Restart.Value)} after a restart.");
    }

    private static string FormatFile(SettingsReply reply) => reply switch
    {
        { HasFile: true, SharedFile: "" } => reply.File,
        { HasFile: true } => $"{reply.File}, then {reply.SharedFile}",
        { SharedFile.Length: > 0 } => reply.SharedFile,
        { File: "" } => "none",
        _ => $"{reply.File} (does not exist)",
    };

    public static string FormatSource(SettingInfo setting) => setting switch
    {
        { Problem.Length: > 0 } => $"{setting.Place}; not applied yet: {setting.Problem}",
        { Restart: { } restart } =>
            $"{setting.Place}; after a restart {DisplayFormatter.OrDash(restart.Value)} ({restart.Place})",
        { Overruled: { } overruled } => $"{setting.Place}; overrides {overruled.Value} ({overruled.Place})",
        _ => setting.Place,
    };
}
