using WeightSwarm.Cli.Output;
using WeightSwarm.Cli.Service;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Import.Follow;
using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Recovery;

/// <summary>
/// Brings back a node from its backup and its surviving disks, for <c>keys restore</c> and <c>setup</c>. With sudo, a
/// running system service is stopped meanwhile.
/// </summary>
internal sealed class NodeRecovery(CliSession session)
{
    private readonly ServiceInstaller _service = new(session.Machine, _ => { }, session.Cancellation);
    private readonly KeysOutput _output = new();
    private RestoredNode? _node;
    private IReadOnlyList<string> _followed = [];

    /// <summary>Whether this process can stop and start the daemon, which is then the system service.</summary>
    public bool ManagesService => _service.CanManage(session.DaemonFolder);

    public static string DescribeKeys(BackupFile backup) => $"the key of node {backup.NodeId.ShortId}" +
        (backup.Keys.Count == 1 ? "" : $" and {Plural.Format(backup.Keys.Count - 1, "founder's key")}");

    /// <summary>Restores the backup that was read from an absolute path, and prints the result.</summary>
    /// <exception cref="CommandException">The node has another key, or its daemon runs. Nothing has changed.
    /// </exception>
    public async Task<ExitCode> RunAsync(BackupFile backup, string path, bool replace)
    {
        var restorer = new NodeRestorer(session.DaemonFolder, backup, session.Terminal.Clock);
        if (ManagesService && !replace) RejectOtherKey(restorer, path);
        var wasRunning = ManagesService && await _service.StopAsync();
        bool keepsSettings;
        try
        {
            using var state = AsDaemonUser(() => AcquireState(path));
            if (!replace) RejectOtherKey(restorer, path);
            var hasDatabase = AsDaemonUser(() => restorer.HasOwnDatabase);
            // An owner who only repairs a damaged key has to pass --replace too.
            keepsSettings = hasDatabase && (!replace || restorer.HasOtherKey || backup.Node is null);
            if (!keepsSettings) await RestoreStateAsync(restorer, backup, state, hasDatabase);
            using (BecomeDaemonUser()) restorer.InstallKeys(state);
            BackedUpKeyList.Add(session.DaemonFolder, backup.Keys);
        }
        catch when (wasRunning)
        {
            await _service.TryStartAsync();
            throw;
        }
        if (wasRunning && !await _service.TryStartAsync())
            _output.Warnings.Add("the service did not start: see `sudo weightswarm doctor`");

        (_output.File, _output.NodeId) = (path, $"{backup.NodeId}");
        _output.FounderKeys = (uint)backup.Keys.Count - 1;
        _output.HasSettings = _node is not null;
        return session.Print(_output, text => Write(text, backup, keepsSettings, wasRunning));
    }

    private async Task RestoreStateAsync(NodeRestorer restorer, BackupFile backup, StateFolder state, bool hasDatabase)
    {
        var donations = await new SurvivingDisks(session, backup, _output.Warnings.Add).ChooseAsync();
        if (backup.Node is not { } node)
        {
            using (BecomeDaemonUser()) restorer.ExpectNetworkFromDisks();
            return;
        }
        if (ManagesService)
        {
            var access = new RestoredFolderAccess(session, _service, _output.Warnings.Add);
            foreach (var donation in donations.ToList())
                if (!await access.GrantAsync(donation.Folder, donation.Quota))
                    donations.Remove(donation);
            await access.GrantOthersAsync(node);
        }
        new ConfigurationBackup(session, _output.Warnings.Add).Install(node, clearsOthers: hasDatabase);
        using (BecomeDaemonUser())
        {
            _node = restorer.InstallState(node, donations);
            _followed = new FollowStore(state).ResumeAfterRestore(
                node.CreatedMs, session.Terminal.Clock.GetUtcNow().ToUnixTimeMilliseconds());
        }
        _output.Donations.AddRange(_node.Donations.Select(donation => donation.Path));
        foreach (var folder in node.OwnFolders.Where(folder => !Directory.Exists(folder)))
            _output.Warnings.Add($"a model was shared from your folder {folder}, which is missing");
    }

    private static void RejectOtherKey(NodeRestorer restorer, string path)
    {
        if (restorer.HasOtherKey)
            throw new CommandException(
                ErrorCode.HasKey,
                "this node has another key, to which any donated folders belong. If it is a new installation, " +
                $"run `weightswarm keys restore {ShellQuoting.Quote(path)} --replace`");
    }

    private StateFolder AcquireState(string backup)
    {
        try
        {
            return StateFolder.Acquire(session.DaemonFolder);
        }
        catch (DaemonSetupException e)
        {
            var remedy = ContainerEnvironment.IsCurrent
                ? ContainerEnvironment.SuggestRestore(Posix.RealPath(backup)) : "for the system service, use sudo";
            throw new CommandException(ErrorCode.Keys, $"{e.Message.TrimEnd('.')}. Stop the daemon first; {remedy}");
        }
    }

    private IDisposable? BecomeDaemonUser() => UnixUserImpersonation.Become(
        FileOwner.FindWriter(SymlinkPathResolver.FindNearestExisting(session.DaemonFolder)));

    private T AsDaemonUser<T>(Func<T> work)
    {
        using (BecomeDaemonUser()) return work();
    }

    private void Write(TextOutput text, BackupFile backup, bool keepsSettings, bool isRunning)
    {
        text.Line($"Restored {DescribeKeys(backup)} from {_output.File}.");
        var again = backup.Node is null ? "" : " To replace the settings too: " +
            $"`weightswarm keys restore {ShellQuoting.Quote(_output.File)} --replace`";
        if (keepsSettings) text.Line($"The node still has its own network and settings, so those were kept.{again}");
        else if (_node is null)
            text.Line(
                "This backup has only keys, as those of version 0.3 do. It lacks the network, the name, limits, " +
                "alerts, pins, decline and follow rules, and the configuration file. Set the limits and decline " +
                "rules again before you donate space. If a surviving disk does not bring back the network, run " +
                "`weightswarm network join INVITE`, or, if there is no other node, `weightswarm network create " +
                "NAME` and `weightswarm network offer --all`.");
        else
        {
            var created = FriendlyTime.FormatDate((ulong)backup.Node!.CreatedMs, session.Terminal.Clock);
            text.Field("This node", NodeName.Format(_node.Name, _output.NodeId));
            text.Field("Network", _node.Network.Length == 0 ? "none" : _node.Network);
            text.Field("Settings", $"as of {created}; make any later changes again");
            foreach (var donation in _node.Donations)
                text.Field("Donated", $"{ByteSize.FormatCompact(donation.QuotaBytes)} in {donation.Path}");
            if (_followed.Count > 0) text.Field("Follows", string.Join(", ", _followed));
        }
        foreach (var warning in _output.Warnings) text.Field("Note", warning);
        var how = ManagesService ? $" with {ServiceAdvice.Start(session.Machine)}" : "";
        if (!isRunning) text.Line(ContainerEnvironment.IsCurrent ? "Start the container." : $"Start the daemon{how}.");
        if (_node is { KeptDatabase: false, Donations.Count: > 0 })
            text.Line("Copies count again once they have been read. `weightswarm status` shows the progress.");
    }
}
