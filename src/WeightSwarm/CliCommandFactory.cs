using WeightSwarm.Cli.Commands;
using WeightSwarm.Cli.Setup;

namespace WeightSwarm.Cli;

/// <summary>
/// Creates the CLI commands, in the order that help lists them. Each is created on demand, because building all of them
/// takes longer than running a typical command.
/// </summary>
internal static class CliCommandFactory
{
    private static readonly OrderedDictionary<string, Func<CommandLine, Command>> _factories = new()
    {
        ["setup"] = SetupCommand.Create,
        ["daemon"] = DaemonCommand.Create,
        ["network"] = NetworkCommand.Create,
        ["invite"] = InviteCommand.Create,
        ["donate"] = DonateCommand.Create,
        ["donations"] = DonateCommand.CreateDonations,
        ["drain"] = DrainCommand.Create,
        ["unshare"] = UnshareCommand.Create,
        ["labels"] = LabelsCommand.Create,
        ["add"] = AddCommand.Create,
        ["adopt"] = AdoptLocalModelsCommand.Create,
        ["jobs"] = JobsCommand.Create,
        ["proposals"] = ProposalsCommand.Create,
        ["withdraw"] = WithdrawModelCommand.Create,
        ["ls"] = LsCommand.Create,
        ["find"] = FindCommand.Create,
        ["show"] = ShowModelCommand.Create,
        ["health"] = HealthCommand.Create,
        ["status"] = StatusCommand.Create,
        ["doctor"] = DoctorCommand.Create,
        ["open"] = OpenDashboardCommand.Create,
        ["peers"] = PeersCommand.Create,
        ["plan"] = PlanCommand.Create,
        ["why"] = WhyCommand.Create,
        ["decline"] = DeclineModelsCommand.Create,
        ["declined"] = DeclineModelsCommand.CreateDeclined,
        ["accept"] = DeclineModelsCommand.CreateAccept,
        ["restore"] = RestoreCommand.Create,
        ["export"] = ExportCommand.Create,
        ["verify"] = VerifyCommand.Create,
        ["limits"] = LimitsCommand.Create,
        ["env"] = EnvCommand.Create,
        ["config"] = ConfigCommand.Create,
        ["notify"] = NotifyCommand.Create,
        ["pause"] = PauseCommand.Create,
        ["resume"] = PauseCommand.CreateResume,
        ["acknowledge"] = AcknowledgeCommand.Create,
        ["pin"] = PinCommand.CreatePin,
        ["unpin"] = PinCommand.CreateUnpin,
        ["service"] = ServiceCommand.Create,
        ["version"] = VersionCommand.Create,
        ["completion"] = CompletionCommand.Create,
        ["manual"] = CompletionCommand.CreateManual,
        ["ping"] = PingCommand.Create,
        ["dashboard"] = DashboardCommand.Create,
    };

    private static readonly Dictionary<string, string> _aliases = new()
    {
        ["rm"] = "unshare",
        ["list"] = "ls",
        ["info"] = "show",
        ["get"] = "restore",
    };

    public static IEnumerable<Command> CreateAll(CommandLine commandLine) =>
        _factories.Values.Select(create => create(commandLine));

    /// <summary>Creates the commands whose names or aliases appear among the arguments.</summary>
    public static IEnumerable<Command> CreateNamed(CommandLine commandLine, string[] args) => args
        .Select(word => _aliases.GetValueOrDefault(word, word))
        .Intersect(_factories.Keys).Select(name => _factories[name](commandLine));
}
