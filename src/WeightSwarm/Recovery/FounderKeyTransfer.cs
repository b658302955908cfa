using WeightSwarm.Node.Lifecycle.Backups;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Recovery;

/// <summary><c>keys backup --founder</c>, and <c>keys restore</c> of its file. Neither stops the daemon.</summary>
internal static class FounderKeyTransfer
{
    private const string LeftBehind =
        "the key does not carry follow rules or a published site, which stop with the node that runs them. To keep " +
        "preserving a lab's new releases, run `weightswarm follow ORG` with the same options";

    private static readonly TimeSpan _catchUpTimeout = TimeSpan.FromSeconds(8), _poll = TimeSpan.FromMilliseconds(200);

    public static ExitCode Export(string fileOrFolder, CliSession session)
    {
        var path = BackupPath.Resolve(fileOrFolder, BackupPath.FounderName);
        var key = FounderKeyFile.Export(session.DaemonFolder, path, session.SudoUser?.Id);
        var output = CreateOutput(path, session);
        output.Warnings.AddRange(BackupPath.RecordSaved(
            session.DaemonFolder, path, [key], $"{ContainerEnvironment.BackupCommand} --founder"));
        return session.Print(output, text =>
        {
            text.Line($"Saved only the founder's key in {path}.");
            text.Line("The file is not encrypted. Whoever has it controls the network, and you cannot revoke that. " +
                "They import it on their own node, now or years later, with \"weightswarm keys restore FILE\".");
            text.Line("The file has no follow rules. Pass on what \"weightswarm follow\" shows, too.");
            foreach (var warning in output.Warnings) text.Field("Warning", warning);
        });
    }

    public static async Task<ExitCode> ImportAsync(BackedUpKey key, string path, CliSession session)
    {
        var isNew = FounderKeyFile.Import(session.DaemonFolder, key, path);
        BackedUpKeyList.Add(session.DaemonFolder, [key]);
        var output = CreateOutput(path, session);
        if (isNew && !await WaitUntilFounderAsync(session))
            output.Warnings.Add("the daemon uses the key once it has caught up with another node, which takes a few " +
                "minutes after they connect. Until then, `weightswarm doctor` shows a note");
        if (isNew) output.Warnings.Add(LeftBehind);
        return session.Print(output, text =>
        {
            text.Line(isNew
                ? $"Imported the founder's key from {path}. This node keeps its own key, settings and copies."
                : $"This node already has the founder's key from {path}.");
            text.Line("If another node has the key too, make changes on only one of them.");
            foreach (var warning in output.Warnings) text.Field("Note", warning);
        });
    }

    private static KeysOutput CreateOutput(string path, CliSession session) =>
        new() { File = path, NodeId = $"{FounderKeyFile.ReadNodeId(session.DaemonFolder)}", FounderKeys = 1 };

    private static async Task<bool> WaitUntilFounderAsync(CliSession session)
    {
        session.AfterInterrupt = "the key is imported; 'weightswarm network' shows whether the daemon uses it yet";
        var clock = session.Terminal.Clock;
        var started = clock.GetTimestamp();
        try
        {
            using var daemon = await session.ConnectAsync();
            while (!(await daemon.Client.ShowNetworkAsync(new(), daemon.Unary())).Network.Founder)
            {
                if (clock.GetElapsedTime(started) > _catchUpTimeout) return false;
                await Task.Delay(_poll, clock, session.Cancellation);
            }
            return true;
        }
        catch (Exception e) when (e is CommandException or Grpc.Core.RpcException)
        {
            return false;
        }
    }
}
