using WeightSwarm.Cli.Recovery;
using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Setup;

/// <summary>The step of <c>setup</c> that offers to bring back a lost node whose donated disk is mounted.</summary>
internal sealed class RecoveryStep(CliSession session, SetupPrompt prompt)
{
    /// <summary>Returns true if setup must not continue, because the node was restored or is about to be.</summary>
    public async Task<bool> RunAsync(SetupOptions options, StatusReply status)
    {
        if (status.Network is not null || status.Donations.Count > 0) return false;
        List<string> named = options.Folder is { } given ? [given, Path.Combine(given, ServiceSandbox.Subfolder)] : [];
        if (ContainerEnvironment.IsCurrent) named.Add(ContainerEnvironment.DataFolder);
        var disks = SurvivingDisks.FindAll(session.Machine, named);
        if (disks.Find(disk => disk.Marker.Node != status.NodeId) is not { } found) return false;

        var restore = "`weightswarm keys restore FILE --replace`";
        var takeOver = $"`{SurvivingDisks.FormatDonate(found.Marker.QuotaBytes, found.Path)} --take-over`";
        var finding = $"{found.Path} is another node's donated folder. If that node was lost with its system disk, " +
            "its backup brings it back, with its network and settings";
        if (!prompt.IsInteractive)
        {
            session.PrintMessage($"{finding}: {restore}. Without a backup, keep its models with {takeOver}.");
            return false;
        }
        prompt.Introduce($"{finding}.");
        if (!await prompt.ConfirmAsync("Restore that node from a backup?", fallback: true))
        {
            prompt.Introduce($"If that node is gone, you can keep its models after this setup with {takeOver}.");
            return false;
        }
        if (!new NodeRecovery(session).ManagesService)
        {
            session.PrintMessage($"Stop the daemon, and run {restore}.");
            return true;
        }
        await prompt.RetryAsync(RestoreAsync);
        return true;
    }

    private async Task RestoreAsync()
    {
        var path = BackupPath.FindNewest(await prompt.AskAsync("Path of the backup, or of its folder"));
        try
        {
            await new NodeRecovery(session).RunAsync(BackupFile.Read(path), path, replace: true);
        }
        catch (FileNotFoundException e)
        {
            // The question is asked again.
            throw CommandException.Usage(e.Message);
        }
    }
}
