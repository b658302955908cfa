using WeightSwarm.Cli.Recovery;
using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>keys</c>: backs up and restores the node's keys, network and settings.</summary>
internal static class KeysCommand
{
    public static Command Create(CommandLine commandLine)
    {
        var file = new Argument<string>("FILE")
        {
            Description = $"The backup, or a folder for {BackupPath.DefaultName}",
        };
        var replace = new Option<bool>("--replace") { Description = "Set aside the key that this node has now" };
        return new Command("keys", "Back up or restore this node: its keys, network and settings")
        {
            commandLine.Bind(
                new Command("backup", "Save the keys, network and settings in a new, private file") { file },
                (parsed, session) => BackUpAsync(BackupPath.Resolve(parsed.GetRequiredValue(file)), session)),
            commandLine.Bind(
                new Command("restore", "Bring back a node from its backup and its surviving disks") { file, replace },
                (parsed, session) => new NodeRecovery(session)
                    .RunAsync(BackupPath.Resolve(parsed.GetRequiredValue(file)), parsed.GetValue(replace))),
        };
    }

    private static async Task<ExitCode> BackUpAsync(string path, CliSession session)
    {
        var output = new KeysOutput { File = path };
        BackupFile backup;
        try
        {
            backup = new NodeBackupBuilder(session.DaemonFolder, session.Terminal.Clock, output.Warnings.Add)
                .Build(path);
        }
        catch (DaemonSetupException e)
        {
            throw new CliException(ExitCode.Refused, ErrorCode.Keys, e.Message.TrimEnd('.'));
        }
        if (backup.Node is { } node)
            new ConfigurationBackup(session, output.Warnings.Add).Collect(node, await FindConfigurationAsync(session));
        backup.Write(path, session.SudoUser?.Id);
        if (SecretFiles.IsOpen(path)) output.Warnings.Add($"the mode of {path} lets every user read it");

        output.NodeId = $"{backup.NodeId}";
        output.FounderKeys = (uint)backup.Keys.Count - 1;
        output.HasSettings = backup.Node is not null;
        return session.Print(output, text =>
        {
            text.Line($"Saved {NodeRecovery.DescribeKeys(backup)}" +
                $"{(output.HasSettings ? ", with its network and settings," : "")} in {path}.");
            text.Line("Keep the file off this machine, and private: it is not encrypted. Make a new one after you " +
                "change settings or create a network.");
            foreach (var warning in output.Warnings) text.Field("Warning", warning);
        });
    }

    /// <summary>Returns the file that the running daemon was given; null if it is stopped or does not say.</summary>
    private static async Task<string?> FindConfigurationAsync(CliSession session)
    {
        try
        {
            using var daemon = await session.ConnectAsync();
            var file = (await daemon.Client.ShowSettingsAsync(new(), daemon.Unary())).File;
            return file.Length == 0 ? null : file;
        }
        catch (Exception e) when (e is CliException or Grpc.Core.RpcException)
        {
            return null;
        }
    }
}
