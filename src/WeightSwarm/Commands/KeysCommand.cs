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
        var replace = new Option<bool>("--replace")
        {
            Description = "Set aside the key and the settings that this node has now",
        };
        return new Command("keys", "Back up or restore this node: its keys, network and settings")
        {
            commandLine.Bind(
                new Command("backup", "Save the keys, network and settings in a private file, or update that file")
                {
                    file,
                },
                (parsed, session) => BackUpAsync(BackupPath.Resolve(parsed.GetRequiredValue(file)), session)),
            commandLine.Bind(
                new Command("restore", "Bring back a node from its backup and its surviving disks") { file, replace },
                (parsed, session) => new NodeRecovery(session)
                    .RunAsync(BackupPath.FindNewest(parsed.GetRequiredValue(file)), parsed.GetValue(replace))),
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
        if (ContainerEnvironment.ExplainNotPersistent(Posix.RealPath(Path.GetDirectoryName(path)!)) is { } reason)
            output.Warnings.Add($"{reason}. To keep a backup, run `{ContainerEnvironment.BackupCommand}` on the host");
        else BackedUpKeyList.Add(session.DaemonFolder, backup);
        if (SecretFiles.IsOpen(path)) output.Warnings.Add($"the mode of {path} lets every user read it");

        output.NodeId = $"{backup.NodeId}";
        output.FounderKeys = (uint)backup.Keys.Count - 1;
        output.HasSettings = backup.Node is not null;
        return session.Print(output, text =>
        {
            text.Line($"Saved {NodeRecovery.DescribeKeys(backup)}" +
                $"{(output.HasSettings ? ", with its network and settings," : "")} in {path}.");
            text.Line("Keep the file off this machine, and private: it is not encrypted. Repeat this after you " +
                "change settings or create a network.");
            foreach (var warning in output.Warnings) text.Field("Warning", warning);
        });
    }

    /// <summary>Returns the running daemon's settings; null if it is stopped or names no file.</summary>
    private static async Task<SettingsReply?> FindConfigurationAsync(CliSession session)
    {
        try
        {
            using var daemon = await session.ConnectAsync();
            var settings = await daemon.Client.ShowSettingsAsync(new(), daemon.Unary());
            return settings.File.Length == 0 ? null : settings;
        }
        catch (Exception e) when (e is CliException or Grpc.Core.RpcException)
        {
            return null;
        }
    }
}
