using WeightSwarm.Cli;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Setup;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Cli.Setup;

public sealed class GroupMembershipStepTests
{
    [Theory]
    [InlineData("\n", false, null, false, true)]
    [InlineData("n\n", false, null, false, false)]
    [InlineData(null, false, null, false, false)]
    [InlineData(null, true, null, false, true)]
    [InlineData(null, false, "anna", false, true)]
    [InlineData(null, true, "none", false, false)]
    [InlineData(null, true, null, true, false)]
    public async Task User_IsAddedToTheGroup_OnlyWithConsent(
        string? answers, bool yes, string? named, bool isMember, bool isAdded)
    {
        using var machine = new FakeMachine();
        using var terminal = new RecordingTerminal(isTerminal: true, answers);
        terminal.Variables["SUDO_USER"] = "anna";

        await CreateStep(terminal, machine, yes, isMember).RunAsync(named);

        Assert.Equal(isAdded, machine.Runs.Contains("gpasswd --add anna weightswarm"));
    }

    [Theory]
    [InlineData(true, "bob", "no-such-user")]
    [InlineData(false, "anna", "needs-root")]
    public void UserWhoCannotBeAdded_IsRejected(bool isRoot, string user, string code)
    {
        using var machine = new FakeMachine(isRoot: isRoot);
        using var terminal = new RecordingTerminal();
        var error = Assert.Throws<CommandException>(
            () => CreateStep(terminal, machine, yes: false, isMember: false).Validate(user));
        Assert.Equal(code, error.CodeName);
    }

    [Theory]
    [InlineData("weightswarm:x:990:bob,anna", true)]
    [InlineData("weightswarm:x:990:annabel", false)]
    [InlineData("sudo:x:27:anna", false)]
    public void NewMember_IsFoundInTheGroupFile(string line, bool isMember) =>
        Assert.Equal(isMember, SupplementaryGroupConnector.IsMember([line], "anna"));

    private static GroupMembershipStep CreateStep(
        RecordingTerminal terminal, FakeMachine machine, bool yes, bool isMember)
    {
        var users = new Dictionary<string, UnixUser>
        {
            ["weightswarm"] = new(991, [990]),
            ["anna"] = new(1000, isMember ? [1000, 990] : [1000]),
        };
        var host = machine.Machine with { FindUser = users.GetValueOrDefault };
        var session = new CliSession(terminal.Terminal, false, false, "/var/lib/weightswarm", CancellationToken.None);
        return new GroupMembershipStep(session, host, new SetupPrompt(session, yes));
    }
}
