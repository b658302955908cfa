using System.CommandLine;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Output;
using WeightSwarm.Node.Api.Control;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>config</c>: what is set, where, and what is wrong with it.</summary>
internal static class ConfigCommand
{
    /// <param name="File">Another file than the usual one; null: that.</param>
    internal sealed record FileOptions(string? File);

    internal sealed record NoOptions;

    /// <summary>The option that names the configuration file.</summary>
    public static Option<string?> File() => new("--config")
    {
        Description = $"The configuration file (default: {SettingInput.FileVariable}, or {SettingInput.FileOfSystem} "
            + "for the system service and ~/.config/weightswarm/weightswarm.toml for a daemon of your own)",
        HelpName = "FILE",
    };

    public static Command Create(CommandLine commandLine)
    {
        var command = new Command("config", "Show every setting, and where it comes from")
        {
            CreateShow(commandLine), CreateCheck(commandLine), CreateReload(commandLine), CreateSample(commandLine),
        };
        commandLine.Bind(command, _ => new FileOptions(null), ShowAsync);
        return command;
    }

    /// <summary>What holds for the running daemon; without one, or for a named file, what would.</summary>
    public static async Task<ExitCode> ShowAsync(FileOptions options, Session session)
    {
        using var daemon = options.File is null ? await ConnectAsync(session, mayBeBarred: false) : null;
        var reply = daemon is null ? SettingReplies.Of(Read(options.File, session))
            : await daemon.Client.ShowSettingsAsync(new ShowSettingsRequest(), daemon.Unary());
        SettingsReport.Print(session, reply, isRunning: daemon is not null);
        return ExitCode.Ok;
    }

    /// <summary>The faults of the file, and whether the running daemon has read it.</summary>
    public static async Task<ExitCode> CheckAsync(FileOptions options, Session session)
    {
        using var daemon = await ConnectAsync(session, mayBeBarred: true);
        var running = daemon is null ? null
            : await daemon.Client.ShowSettingsAsync(new ShowSettingsRequest(), daemon.Unary());
        // A daemon has an environment of its own, and may have been started with another file.
        var settings = running is null || options.File is not null ? Read(options.File, session)
            : NodeSettings.Read(SettingInput.Nothing with { File = running.File });
        var isSame = running?.File == settings.Input.File;
        return SettingsReport.PrintCheck(session, SettingReplies.Of(settings), isSame ? running : null);
    }

    /// <summary>Lets the daemon read its settings again.</summary>
    public static async Task<ExitCode> ReloadAsync(NoOptions options, Session session)
    {
        using var daemon = await session.ConnectAsync();
        var reply = await daemon.Client.ReloadSettingsAsync(new ReloadSettingsRequest(), daemon.Unary());
        if (reply.Faults.Count > 0)
            throw new CliException(ExitCode.Usage, "configuration", "nothing was changed: the configuration has errors")
            {
                Details = [.. reply.Faults.Select(SettingsReport.Text)],
            };
        SettingsReport.PrintReload(session, reply);
        return ExitCode.Ok;
    }

    private static Task<ExitCode> SampleAsync(NoOptions options, Session session)
    {
        session.Print("config-sample", json => json.WriteString("text", SampleFile.Text()), text =>
        {
            foreach (var line in SampleFile.Text().TrimEnd('\n').Split('\n')) text.Whole(line);
        });
        return Task.FromResult(ExitCode.Ok);
    }

    private static NodeSettings Read(string? file, Session session) =>
        NodeSettings.Read(SettingInput.Of(file, session.DaemonFolder, session.Terminal.Environment));

    /// <summary>Null where no daemon runs, or where it does and this user may not ask it.</summary>
    private static async Task<DaemonConnection?> ConnectAsync(Session session, bool mayBeBarred)
    {
        try
        {
            return await session.ConnectAsync();
        }
        catch (CliException e) when (e.Code == "daemon-unreachable" || mayBeBarred)
        {
            return null;
        }
    }

    private static Command CreateShow(CommandLine commandLine)
    {
        var file = File();
        var command = new Command("show", "Show every setting, and where it comes from") { file };
        commandLine.Bind(command, parsed => new FileOptions(parsed.GetValue(file)), ShowAsync);
        return command;
    }

    private static Command CreateCheck(CommandLine commandLine)
    {
        var file = new Argument<string?>("FILE")
        {
            Description = "The configuration file (default: the daemon's)",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new Command("check", "Say what is wrong with the configuration, all at once") { file };
        commandLine.Bind(command, parsed => new FileOptions(parsed.GetValue(file)), CheckAsync);
        return command;
    }

    private static Command CreateReload(CommandLine commandLine)
    {
        var command = new Command("reload", "Let the daemon read its configuration again");
        commandLine.Bind(command, _ => new NoOptions(), ReloadAsync);
        return command;
    }

    private static Command CreateSample(CommandLine commandLine)
    {
        var command = new Command("sample", "Print a configuration file that explains every setting");
        commandLine.Bind(command, _ => new NoOptions(), SampleAsync);
        return command;
    }
}
