using WeightSwarm.Cli;
using WeightSwarm.Cli.Connection;
using WeightSwarm.Cli.Service;
using WeightSwarm.Cli.Setup;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Tests.Cli.Setup;

public sealed class GroupMembershipStepTests
{
    [Theory]
    [InlineData("\n", false, null, "anna", true)]
    [InlineData("n\n", false, null, "anna", false)]
    [InlineData(null, false, null, "anna", false)]
    [InlineData(null, true, null, "anna", true)]
    [InlineData(null, false, "anna", "anna", true)]
    [InlineData(null, true, "none", "anna", false)]
    [InlineData(null, true, null, "anna weightswarm", false)]
    public async Task User_IsAddedToTheGroup_OnlyWithConsent(
        string? answers, bool yes, string? named, string groups, bool isAdded)
    {
        using var machine = new FakeMachine();
        using var terminal = new RecordingTerminal(isTerminal: true, answers);
        terminal.Variables["SUDO_USER"] = "anna";
        machine.Results["id "] = new ExternalProgramResult(0, groups);

        await CreateStep(terminal, machine, yes).RunAsync(named);

        Assert.Equal(isAdded, machine.Runs.Contains("gpasswd --add anna weightswarm"));
    }

    [Theory]
    [InlineData(true, 1, "no-such-user")]
    [InlineData(false, 0, "needs-root")]
    public async Task UserWhoCannotBeAdded_IsRejected(bool isRoot, int lookupCode, string code)
    {
        using var machine = new FakeMachine(isRoot: isRoot);
        using var terminal = new RecordingTerminal();
        machine.Results["id "] = new ExternalProgramResult(lookupCode, "anna");
        var error = await Assert.ThrowsAsync<CommandException>(
            () => CreateStep(terminal, machine, yes: false).ValidateAsync("anna"));
        Assert.Equal(code, error.CodeName);
    }

    [Theory]
    [InlineData("weightswarm:x:990:bob,anna", true)]
    [InlineData("weightswarm:x:990:annabel", false)]
    [InlineData("sudo:x:27:anna", false)]
    public void NewMember_IsFoundInTheGroupFile(string line, bool isMember) =>
        Assert.Equal(isMember, SupplementaryGroupConnector.IsMember([line], "anna"));

    private static GroupMembershipStep CreateStep(RecordingTerminal terminal, FakeMachine machine, bool yes)
    {
        var session = new CliSession(terminal.Terminal, false, false, "/var/lib/weightswarm", CancellationToken.None);
        return new GroupMembershipStep(session, machine.Machine, new SetupPrompt(session, yes));
    }
}
