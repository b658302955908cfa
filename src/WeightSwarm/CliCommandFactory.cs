using WeightSwarm.Cli.Commands;
using WeightSwarm.Cli.Setup;

namespace WeightSwarm.Cli;

/// <summary>
/// Creates the CLI commands, in the order that help lists them. Each is created on demand, because building all of them
/// takes longer than running a typical command.
/// </summary>
internal static class CliCommandFactory
{
    private static readonly (string Heading, Registration[] Commands)[] _groups =
    [
        ("Get started",
        [
            new("setup", SetupCommand.Create) { IsEveryday = true },
            new("network", NetworkCommand.Create) { IsEveryday = true },
            new("invite", InviteCommand.Create) { IsEveryday = true },
            new("donate", DonateCommand.Create) { IsEveryday = true },
            new("add", AddCommand.Create) { IsEveryday = true },
        ]),
        ("Monitor the node",
        [
            new("open", OpenDashboardCommand.Create) { IsEveryday = true },
            new("status", StatusCommand.Create) { IsEveryday = true },
            new("doctor", DoctorCommand.Create),
            new("acknowledge", AcknowledgeCommand.Create),
            new("notify", NotifyCommand.Create) { IsEveryday = true },
            new("health", HealthCommand.Create) { IsEveryday = true },
            new("ls", LsCommand.Create, Alias: "list") { IsEveryday = true },
            new("show", ShowModelCommand.Create, Alias: "info"),
            new("jobs", JobsCommand.Create),
            new("history", HistoryCommand.Create),
            new("peers", PeersCommand.Create),
            new("donations", DonateCommand.CreateDonations),
        ]),
        ("Restore, use and verify models",
        [
            new("restore", RestoreCommand.Create, Alias: "get") { IsEveryday = true },
            new("env", EnvCommand.Create),
            new("export", ExportCommand.Create),
            new("find", FindCommand.Create),
            new("verify", VerifyCommand.Create),
        ]),
        ("Control what this node shares",
        [
            new("adopt", AdoptLocalModelsCommand.Create),
            new("pin", PinCommand.CreatePin) { IsEveryday = true },
            new("unpin", PinCommand.CreateUnpin),
            // "rm" does not mean `withdraw`: cleaning up a disk must not remove a model from the network.
            new("unshare", UnshareCommand.Create, Alias: "rm") { IsEveryday = true },
            new("limits", LimitsCommand.Create) { IsEveryday = true },
            new("pause", PauseCommand.Create),
            new("resume", PauseCommand.CreateResume),
            new("decline", DeclineModelsCommand.Create),
            new("declined", DeclineModelsCommand.CreateDeclined),
            new("accept", DeclineModelsCommand.CreateAccept),
            new("drain", DrainCommand.Create),
        ]),
        ("Curate the catalogue",
        [
            new("follow", FollowCommand.Create),
            new("unfollow", FollowCommand.CreateUnfollow),
            new("proposals", ProposalsCommand.Create),
            new("withdraw", WithdrawModelCommand.Create),
            new("publish", PublishCommand.Create),
        ]),
        ("Inspect copy placement",
        [
            new("why", WhyCommand.Create),
            new("plan", PlanCommand.Create),
            new("labels", LabelsCommand.Create),
        ]),
        ("Set up this machine",
        [
            new("daemon", DaemonCommand.Create),
            new("ping", PingCommand.Create),
            new("service", ServiceCommand.Create),
            new("config", ConfigCommand.Create),
            new("dashboard", DashboardCommand.Create),
            new("keys", KeysCommand.Create) { IsEveryday = true },
            new("completion", CompletionCommand.Create),
            new("manual", CompletionCommand.CreateManual),
            new("version", VersionCommand.Create),
        ]),
    ];

    private static IEnumerable<Registration> Registrations => _groups.SelectMany(group => group.Commands);

    public static IEnumerable<Command> CreateAll(CommandLine commandLine) =>
        Registrations.Select(registration => Create(registration, commandLine));

    /// <summary>Creates the commands whose names or aliases appear among the arguments.</summary>
    public static IEnumerable<Command> CreateNamed(CommandLine commandLine, string[] args) => args
        .SelectMany(word => Registrations.Where(command => word == command.Name || word == command.Alias))
        .DistinctBy(registration => registration.Name).Select(registration => Create(registration, commandLine));

    /// <summary>Returns the heading under which the top-level help lists a command.</summary>
    public static string GetHeading(Command command) =>
        _groups.First(group => group.Commands.Any(registration => registration.Name == command.Name)).Heading;

    /// <summary>Whether the short help lists a command.</summary>
    public static bool IsEveryday(Command command) =>
        Registrations.First(registration => registration.Name == command.Name).IsEveryday;

    private static Command Create(Registration registration, CommandLine commandLine)
    {
        var command = registration.Create(commandLine);
        if (registration.Alias is { } alias) command.Aliases.Add(alias);
        AcceptAmericanSpelling(command);
        return command;
    }

    private static void AcceptAmericanSpelling(Command command)
    {
        foreach (var option in command.Options.Where(one => one.Name.Contains("licence", StringComparison.Ordinal)))
            option.Aliases.Add(option.Name.Replace("licence", "license", StringComparison.Ordinal));
        foreach (var subcommand in command.Subcommands) AcceptAmericanSpelling(subcommand);
    }

    private sealed record Registration(string Name, Func<CommandLine, Command> Create, string? Alias = null)
    {
        public bool IsEveryday { get; init; }
    }
}
