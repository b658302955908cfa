using Grpc.Core;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli.Commands;

/// <summary>Finds the <c>network.listen</c> of this machine's node, for a command that downloads by itself.</summary>
internal static class ListenSettingReader
{
    public const string All = "::";

    private const string AllIPv4 = "0.0.0.0";

    private static readonly TimeSpan _briefTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Asks the daemon, and reads the configuration file if the daemon is absent or has the default.</summary>
    /// <param name="session">The command's session.</param>
    /// <param name="ignoresFaultyDaemon">Whether a daemon that fails or hangs counts as absent.</param>
    public static async Task<string> ReadAsync(CliSession session, bool ignoresFaultyDaemon)
    {
        try
        {
            return await AskDaemonAsync(session, ignoresFaultyDaemon) ?? ReadFile(session);
        }
        catch (CommandException e) when (e.Code == ErrorCode.NoStateFolder)
        {
            return All;
        }
    }

    /// <summary>Returns the setting of a running daemon; null if it has the default.</summary>
    public static string? FromStatus(V1.StatusReply status)
    {
        // The default is reported as 0.0.0.0 too, and only the list of addresses differs.
        var isDefault = status.Listen == AllIPv4 && status.ListenAddresses.Contains(All);
        return isDefault ? null : status.Listen;
    }

    private static async Task<string?> AskDaemonAsync(CliSession session, bool ignoresFaults)
    {
        try
        {
            return FromStatus(await session.CallAsync(daemon =>
                daemon.Client.StatusAsync(new(), ignoresFaults ? daemon.Unary(_briefTimeout) : daemon.Unary())));
        }
        catch (CommandException e)
            when (e.ExitCode == ExitCode.DaemonUnreachable || e.Code == ErrorCode.StateFolderPathTooLong)
        {
            return null;
        }
        catch (RpcException) when (ignoresFaults && !session.Cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    private static string ReadFile(CliSession session)
    {
        var sources = DaemonConfigSources.Resolve(null, session.DaemonFolder, session.Terminal.Environment);
        // An error in another setting is no reason to leave the VPN.
        return $"{NodeSettings.Read(sources).Get<object>(SettingTable.Listen)}";
    }
}
