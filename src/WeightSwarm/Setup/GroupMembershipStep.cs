using WeightSwarm.Cli.Service;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Setup;

/// <summary>Adds a user to the group whose members may control the system service.</summary>
internal sealed class GroupMembershipStep(CliSession session, HostMachine machine, SetupPrompt prompt)
{
    private const string Group = StateFolder.SystemUser;

    private bool IsService => session.DaemonFolder == StateFolder.SystemPath;

    /// <exception cref="CommandException">The value of <c>--user</c> cannot be given access.</exception>
    public void Validate(string? user)
    {
        if (user is null or SetupOptions.None) return;
        if (!IsService)
            throw CommandException.Usage(
                $"--user applies only to the system service, not to the daemon for {session.DaemonFolder}");
        var account = machine.FindUser(user) ?? throw new CommandException(
            ErrorCode.NoSuchUser, $"there is no user '{user}' on this machine: check --user");
        if (!machine.IsRoot && !IsMember(account))
            throw new CommandException(
                ErrorCode.NeedsRoot,
                $"giving a user access requires root: run `sudo weightswarm setup --user {ShellQuoting.Quote(user)}`");
    }

    /// <summary>
    /// Adds the named user to the group that may control the service or, if none is named, offers to add the one who
    /// ran sudo. Returns the user's name if the user is now in the group, otherwise null.
    /// </summary>
    public async Task<string?> RunAsync(string? named)
    {
        var user = named ?? (machine.IsRoot ? session.Terminal.Environment("SUDO_USER") : null);
        if (!IsService || user is null or "" or "root" or SetupOptions.None) return null;
        if (machine.FindUser(user) is not { } account) return null;
        if (IsMember(account)) return user;
        if (named is null && !await ConfirmAsync(user)) return null;
        // Unlike usermod, gpasswd also takes accounts from a directory service.
        var result = await machine.Run("gpasswd", ["--add", user, Group], session.Cancellation);
        return result.Code == 0 ? user : throw new CommandException(
            ErrorCode.ProgramFailed, $"cannot add '{user}' to the group '{Group}': {result.Output}");
    }

    private async Task<bool> ConfirmAsync(string user)
    {
        prompt.Introduce($"Members of the group '{Group}' control the node, which includes deleting its models.");
        return prompt.HasAnswers
            && await prompt.ConfirmAsync($"Let {user} control the node without sudo?", fallback: true);
    }

    private bool IsMember(UnixUser user) =>
        machine.FindUser(StateFolder.SystemUser) is { } service && user.Groups.Contains(service.Groups[0]);
}
