using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Usage;
using WeightSwarm.Control.Settings;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary>
/// <c>config set</c> and <c>config unset</c>. They write the file with the caller's own rights: it can name programs
/// for the daemon to run, so access to the control socket must not be enough.
/// </summary>
internal static class ConfigSetCommand
{
    public static Command Create(CommandLine commandLine, bool isUnset)
    {
        var name = Syntax.Argument("SETTING", "A name that 'weightswarm config' lists");
        name.CompletionSources.Add([.. SettingTable.All.Where(one => !one.IsRepeated).Select(one => one.Name)]);
        var values = new DependentArgument("VALUE", setting => isUnset ? [] : FindSingle(setting).Kind.Words)
        {
            Description = (isUnset ? "Items to remove from a list (default: all)" : "The value, or a list's items") +
                "; - reads a secret from standard input",
            Arity = isUnset ? ArgumentArity.ZeroOrMore : ArgumentArity.OneOrMore,
        };
        var add = Syntax.Flag("--add", "Add to a list instead of replacing it");
        var file = ConfigCommand.CreateFileOption();
        var command = isUnset
            ? new Command("unset", "Remove a setting from the configuration file") { name, values, file }
            : new Command("set", "Change a setting in the configuration file") { name, values, add, file };
        return commandLine.Bind(command, async (parsed, session) =>
        {
            var (setting, isAdd) = (FindSingle(parsed.GetRequiredValue(name)), parsed.GetValue(add));
            List<string> given = [.. (parsed.GetValue(values) ?? []).Select(
                value => value == "-" ? session.Terminal.In.ReadLine()?.Trim() ?? "" : value)];
            if (!setting.IsList && (isAdd || (isUnset && given.Count > 0)))
                throw CommandException.Usage(
                    $"{setting.Name} is not a list: leave out {(isAdd ? "--add" : "the value")}");
            var isRate = !isUnset && setting.Kind == SettingValueType.Rate;
            if (isRate) given = [RateUnitPrompt.Ask(session, string.Join(' ', given))];
            var exit = await RunAsync(setting, parsed.GetValue(file), session, old =>
                isUnset ? old.Where(value => given.Count > 0 && !given.Contains(value))
                : isAdd ? old.Union(given)
                : setting.IsList ? given : [string.Join(' ', given)]);
            if (isRate) RateUnitPrompt.Warn(session, given[0]);
            return exit;
        });
    }

    /// <summary>
    /// Writes a change and has the daemon, if any, load it. A change that the daemon cannot use is undone, so that a
    /// typing error does not replace a value that works.
    /// </summary>
    public static async Task<SettingsReply?> ApplyAsync(
        ConfigFileEdit edit, DaemonConnection? daemon, CliSession session)
    {
        edit.Commit();
        var reply = daemon is null ? null : await daemon.Client.ReloadSettingsAsync(new(), daemon.Unary());
        var problem = reply is null ? ""
            : reply.Faults.Count > 0 ? SettingsReport.FormatFault(reply.Faults[0])
            : edit.IsChange && reply is { HasFile: false, SharedFile: "" }
                ? $"the daemon cannot see {reply.File}; run the command in its container"
            : reply.Settings.FirstOrDefault(info => info.Name == edit.Setting.Name && info.Source == "file")?.Problem;
        if (problem is { Length: > 0 })
        {
            edit.Undo();
            await daemon!.Client.ReloadSettingsAsync(new(), daemon.Unary());
            throw new CommandException(ErrorCode.Configuration, $"{edit.Setting.Name} is unchanged: {problem}");
        }
        if (edit.ClosesFile) session.PrintHint("The file now holds a secret, so only its owner and group can read it.");
        return reply;
    }

    /// <summary>Returns a daemon's reported file. An unprivileged one must not choose where root writes.</summary>
    /// <exception cref="CommandException">This is root, and the file is not the expected one.</exception>
    public static string Trust(string file, DaemonConnection daemon, CliSession session) =>
        !CliSession.IsRoot || FileOwner.GetUserId(daemon.SocketPath) == 0
        || file == DaemonConfigSources.Resolve(null, session.DaemonFolder, session.Terminal.Environment).File
            ? file : throw new CommandException(
                ErrorCode.UnexpectedFile,
                "the daemon runs as another user and reports an unusual configuration file. Run the command as that " +
                $"user, or confirm the file by setting {DaemonConfigSources.FileVariable}={ShellQuoting.Quote(file)}");

    private static Setting FindSingle(string name) => ConfigCommand.FindSetting(name) switch
    {
        { IsRepeated: true, Section: var section } => throw CommandException.Usage(
            $"{name} can appear several times in the file: use " +
            (section == SettingTable.DonationSize.Section ? "`weightswarm donate`" : "`weightswarm limits set`")),
        var setting => setting,
    };

    private static async Task<ExitCode> RunAsync(
        Setting setting, string? file, CliSession session, Func<IReadOnlyList<string>, IEnumerable<string>> change)
    {
        using var daemon = await ConfigCommand.ConnectAsync(session, mayBeDenied: file is not null);
        var used = daemon is null ? null : await daemon.Client.ShowSettingsAsync(new(), daemon.Unary());
        var sources = DaemonConfigSources.Resolve(file, session.DaemonFolder, session.Terminal.Environment);
        var path = file is null && used is not null ? Trust(used.File, daemon!, session) : sources.File;
        var shared = path == used?.File ? used.SharedFile : sources.SharedFile;
        using var edit = ConfigFileEdit.Prepare(path, shared, setting, change);
        var running = await ApplyAsync(edit, path == used?.File || path == used?.SharedFile ? daemon : null, session);
        if (SupersededLimits.Settings.Contains(setting) && (daemon is null || running is not null))
            running = await SupersedeLimitAsync(setting, path, running, daemon, session);
        var reply = running ?? SettingMapper.Map(NodeSettings.Read(sources));
        return session.Print(new ConfigOutput { Settings = reply, Running = running is not null }, text =>
        {
            // The value is not repeated, because it may be a secret.
            text.Line($"{(edit.IsChange ? "Changed" : "No change to")} {setting.Name} in {path}.");
            text.Line(reply.Settings.FirstOrDefault(info => info.Name == setting.Name) switch
            {
                { Source: "command" } =>
                    $"A value from `weightswarm limits set` still overrides the file. {DescribeOverride(setting)}",
                { Source: "flag" or "environment" } info =>
                    $"{info.Place} overrides the file until the daemon is started without it.",
                _ when reply.Faults is [var fault, ..] =>
                    $"The daemon will not start until you also correct {SettingsReport.FormatFault(fault)}",
                _ when running is null => "The setting takes effect when a daemon starts with this file.",
                { Restart: null } => "The daemon has loaded the file.",
                _ when session.DaemonFolder == StateFolder.SystemPath =>
                    $"The setting takes effect after a restart: {ServiceAdvice.Restart(session.Machine)}",
                _ => "The setting takes effect after you restart the daemon.",
            });
        });
    }

    /// <summary>
    /// Ends the value that an earlier <c>limits set</c> gave a setting: at once if the daemon is running, and otherwise
    /// when it starts. Returns the running daemon's new settings.
    /// </summary>
    private static async Task<SettingsReply?> SupersedeLimitAsync(
        Setting setting, string file, SettingsReply? running, DaemonConnection? daemon, CliSession session)
    {
        if (running is not null && !IsOverridden(running)) return running;
        try
        {
            SupersededLimits.Add(session.DaemonFolder, setting, file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (running is null)
                session.PrintMessage(
                    $"cannot write to {session.DaemonFolder}, so any value from `weightswarm limits set` still " +
                    $"overrides the file. {DescribeOverride(setting)}");
            return running;
        }
        if (daemon is null) return null;
        var reply = await daemon.Client.ReloadSettingsAsync(new(), daemon.Unary());
        session.PrintHint($"This replaces the value that `weightswarm limits set` gave {setting.Name}.");
        return reply;

        bool IsOverridden(SettingsReply settings) =>
            settings.Settings.Any(info => info.Name == setting.Name && info.Source == "command");
    }

    private static string DescribeOverride(Setting setting)
    {
        var option = setting == SettingTable.Upload ? "--up RATE"
            : setting == SettingTable.Download ? "--down RATE" : "--monthly SIZE";
        return $"To change that value: `weightswarm limits set {option}`";
    }
}
