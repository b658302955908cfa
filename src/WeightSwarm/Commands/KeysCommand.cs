using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Commands;

/// <summary><c>keys</c>: backs up and restores the node's key and any founder's keys.</summary>
internal static class KeysCommand
{
    private const string DefaultName = "weightswarm-backup.key";

    public static Command Create(CommandLine commandLine)
    {
        var file = new Argument<string>("FILE") { Description = $"The backup, or a folder for {DefaultName}" };
        var replace = new Option<bool>("--replace") { Description = "Set aside the key that this node has now" };
        return new Command("keys", "Back up or restore this node's key and the founder's key")
        {
            commandLine.Bind(
                new Command("backup", "Copy the keys to a new file that only its owner can read") { file },
                (parsed, session) => RunAsync(parsed.GetRequiredValue(file), replace: null, session)),
            commandLine.Bind(
                new Command("restore", "Install the keys from a backup; stop the daemon first") { file, replace },
                (parsed, session) => RunAsync(parsed.GetRequiredValue(file), parsed.GetValue(replace), session)),
        };
    }

    /// <summary>Restores the keys, or backs them up if <paramref name="replace"/> is null.</summary>
    private static Task<ExitCode> RunAsync(string path, bool? replace, CliSession session)
    {
        if (path.Length == 0) throw CliException.Usage("FILE is empty: specify the path of the backup");
        path = Path.GetFullPath(Directory.Exists(path) ? Path.Combine(path, DefaultName) : path);
        if (Path.GetDirectoryName(path) is var folder && !Directory.Exists(folder))
            throw CliException.Usage($"the folder {folder} does not exist: check that its disk is mounted");
        IReadOnlyList<NodeId> ids;
        try
        {
            ids = replace is null ? KeyBackup.Write(session.DaemonFolder, path, session.SudoUser?.Id)
                : KeyBackup.Restore(session.DaemonFolder, path, replace.Value);
        }
        catch (DaemonSetupException e)
        {
            var remedy = replace is null ? "" : ". Stop the daemon first; for the system service, use sudo";
            throw new CliException(ExitCode.Refused, ErrorCode.Keys, e.Message.TrimEnd('.') + remedy);
        }
        var output = new KeysOutput { File = path, NodeId = $"{ids[0]}", FounderKeys = (uint)ids.Count - 1 };
        var keys = $"the key of node {ids[0].ShortId}" +
            (ids.Count == 1 ? "" : $" and {Plural.Format(ids.Count - 1, "founder's key")}");
        session.Print(output, text => text.Line(replace is null
            ? $"Saved {keys} in {path}. Keep the file off this machine, and private: it is not encrypted."
            : $"Restored {keys}. Start the daemon. If it has no network, run `weightswarm network join INVITE`."));
        if (SecretFiles.IsOpen(path)) session.PrintHint($"Warning: the mode of {path} lets every user read it.");
        return Task.FromResult(ExitCode.Ok);
    }
}
