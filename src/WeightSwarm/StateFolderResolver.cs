using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Cli;

/// <summary>Resolves the state folder: <c>--state</c>, then WEIGHTSWARM_STATE, then the user's default.</summary>
internal static class StateFolderResolver
{
    /// <summary>A file that marks a state folder in which no daemon has ever started successfully.</summary>
    public const string UnusedMarker = "never-started";

    /// <summary>Whether a state folder exists, and is more than what a failed first start left behind.</summary>
    public static bool IsUsed(string folder) =>
        Directory.Exists(folder) && !File.Exists(Path.Combine(folder, UnusedMarker));

    /// <summary>
    /// Returns the state folder of the daemon to connect to. If the user has no state folder, falls back to the system
    /// service's, provided it exists.
    /// </summary>
    /// <exception cref="CommandException">See <see cref="Resolve"/>.</exception>
    public static string ResolveForClient(
        string? option, Func<string, string?> environment, bool isRoot, Func<string, bool> folderExists)
    {
        var own = Resolve(option, environment, isRoot);
        var isNamed = !string.IsNullOrEmpty(option) || !string.IsNullOrEmpty(environment("WEIGHTSWARM_STATE"));
        return !isNamed && !folderExists(own) && folderExists(StateFolder.SystemPath) ? StateFolder.SystemPath : own;
    }

    /// <summary>Returns the absolute path of the state folder.</summary>
    /// <exception cref="CommandException">No folder was specified and there is no home folder.</exception>
    public static string Resolve(string? option, Func<string, string?> environment, bool isRoot)
    {
        if (!string.IsNullOrEmpty(option)) return Path.GetFullPath(option);
        if (environment("WEIGHTSWARM_STATE") is { Length: > 0 } named) return Path.GetFullPath(named);
        try
        {
            return StateFolder.GetDefaultPath(isRoot, environment);
        }
        catch (DaemonSetupException e)
        {
            throw new CommandException(ErrorCode.NoStateFolder, e.Message);
        }
    }
}
