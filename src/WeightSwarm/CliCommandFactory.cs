using WeightSwarm.Cli.Commands;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Setup;

namespace WeightSwarm.Cli;

/// <summary>
/// Creates the CLI commands, in the order that help lists them. Each is created on demand, because building all of them
/// takes longer than running a typical command. A null <c>daemon</c> omits that command.
/// </summary>
internal sealed class CliCommandFactory(CommandLine commandLine, HostMachine machine, DaemonRunner? daemon)
{
    private static readonly string[] _names =
    [
        "setup",
        "daemon", "network", "invite", "donate", "donations", "drain", "unshare", "labels", "add", "adopt", "jobs",
        "proposals", "withdraw", "ls", "find", "show", "health", "status", "doctor", "open", "peers", "plan", "why",
        "decline", "declined", "accept", "restore", "export", "verify", "limits", "env", "config", "notify", "pause",
        "resume", "acknowledge", "pin", "unpin", "service", "version", "completion", "manual", "ping", "dashboard",
    ];

    private static readonly Dictionary<string, string> _aliases = new()
    {
        ["rm"] = "unshare",
        ["list"] = "ls",
        ["info"] = "show",
        ["get"] = "restore",
    };

    public IEnumerable<Command> All => _names.Select(Create).OfType<Command>();

    /// <summary>Creates the commands whose names or aliases appear among the arguments.</summary>
    public IEnumerable<Command> CreateNamed(string[] args) => args
        .Select(word => _aliases.GetValueOrDefault(word, word))
        .Intersect(_names).Select(Create).OfType<Command>();

    private Command? Create(string name) => name switch
    {
        "setup" => SetupCommand.Create(commandLine, machine),
        "daemon" => daemon is null ? null : DaemonCommand.Create(commandLine, daemon),
        "network" => NetworkCommand.Create(commandLine),
        "invite" => InviteCommand.Create(commandLine),
        "donate" => DonateCommand.Create(commandLine),
        "donations" => DonationsCommand.Create(commandLine),
        "drain" => DrainCommand.Create(commandLine),
        "pin" => PinCommand.CreatePin(commandLine),
        "unpin" => PinCommand.CreateUnpin(commandLine),
        "unshare" => UnshareCommand.Create(commandLine),
        "labels" => LabelsCommand.Create(commandLine),
        "add" => AddCommand.Create(commandLine),
        "adopt" => AdoptLocalModelsCommand.Create(commandLine),
        "jobs" => JobsCommand.Create(commandLine),
        "proposals" => ProposalsCommand.Create(commandLine),
        "withdraw" => WithdrawModelCommand.Create(commandLine),
        "ls" => LsCommand.Create(commandLine),
        "find" => FindCommand.Create(commandLine),
        "show" => ShowModelCommand.Create(commandLine),
        "health" => HealthCommand.Create(commandLine),
        "status" => StatusCommand.Create(commandLine),
        "doctor" => DoctorCommand.Create(commandLine, machine),
        "ping" => PingCommand.Create(commandLine),
        "open" => OpenDashboardCommand.Create(commandLine, machine),
        "dashboard" => DashboardCommand.Create(commandLine),
        "peers" => PeersCommand.Create(commandLine),
        "plan" => PlanCommand.Create(commandLine),
        "why" => WhyCommand.Create(commandLine),
        "decline" => DeclineModelsCommand.Create(commandLine),
        "declined" => ListDeclinedModelsCommand.Create(commandLine),
        "accept" => AcceptCommand.Create(commandLine),
        "restore" => RestoreCommand.Create(commandLine),
        "export" => ExportCommand.Create(commandLine),
        "verify" => VerifyCommand.Create(commandLine),
        "limits" => LimitsCommand.Create(commandLine),
        "env" => EnvCommand.Create(commandLine),
        "config" => ConfigCommand.Create(commandLine),
        "notify" => NotifyCommand.Create(commandLine),
        "pause" => PauseCommand.Create(commandLine),
        "resume" => ResumeCommand.Create(commandLine),
        "acknowledge" => AcknowledgeSingleCopyCommand.Create(commandLine),
        "service" => ServiceCommand.Create(commandLine, machine),
        "version" => VersionCommand.Create(commandLine),
        "completion" => CompletionCommand.Create(commandLine),
        "manual" => CompletionCommand.CreateManual(commandLine),
        _ => throw new ArgumentOutOfRangeException(nameof(name), name, "unknown command"),
    };
}
