using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Cli;

/// <summary>Which state folder is meant: <c>--state</c>, else WEIGHTSWARM_STATE, else the user's own.</summary>
internal static class StateFolderChoice
{
    /// <summary>The state folder of the daemon that a command talks to: where a user has none of their own, the
    /// system's, if there is one.</summary>
    /// <exception cref="CliException">As for <see cref="Of"/>.</exception>
    public static string OfDaemon(
        string? option, Func<string, string?> environment, bool isRoot, Func<string, bool> folderExists)
    {
        var own = Of(option, environment, isRoot);
        var isNamed = !string.IsNullOrEmpty(option) || !string.IsNullOrEmpty(environment("WEIGHTSWARM_STATE"));
        return !isNamed && !folderExists(own) && folderExists(StateFolder.OfSystem) ? StateFolder.OfSystem : own;
    }

    /// <summary>The absolute path of the state folder.</summary>
    /// <exception cref="CliException">Nothing names one, and there is no home folder.</exception>
    public static string Of(string? option, Func<string, string?> environment, bool isRoot)
    {
        if (!string.IsNullOrEmpty(option)) return Path.GetFullPath(option);
        if (environment("WEIGHTSWARM_STATE") is { Length: > 0 } named) return Path.GetFullPath(named);
        try
        {
            return StateFolder.DefaultPath(isRoot, environment);
        }
        catch (SetupException e)
        {
            throw new CliException(ExitCode.Usage, "no-state-folder", e.Message);
        }
    }
}
