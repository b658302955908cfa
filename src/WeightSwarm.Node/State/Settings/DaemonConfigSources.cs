using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// The sources of a daemon's settings: configuration file path, environment and command-line options. They stay the
/// same across reloads.
/// </summary>
/// <param name="File">Absolute path of the configuration file; empty for none.</param>
/// <param name="IsExplicit">Whether the owner specified the file explicitly, in which case it must exist.</param>
/// <param name="Environment">Reads an environment variable.</param>
/// <param name="Flags">Command-line values by option.</param>
public sealed record DaemonConfigSources(
    string File, bool IsExplicit, Func<string, string?> Environment,
    ImmutableDictionary<string, ImmutableArray<string>> Flags)
{
    /// <summary>The name of the configuration file in each of its default folders.</summary>
    public const string FileName = "weightswarm.toml";

    /// <summary>The system service's configuration file.</summary>
    public const string SystemFile = "/etc/weightswarm/" + FileName;

    /// <summary>The environment variable that overrides the configuration file's path.</summary>
    public const string FileVariable = "WEIGHTSWARM_CONFIG";

    /// <summary>No sources, so every setting has its default.</summary>
    public static DaemonConfigSources Empty { get; } =
        new("", false, _ => null, ImmutableDictionary<string, ImmutableArray<string>>.Empty);

    /// <summary>
    /// The file that supplies the settings which <see cref="File"/> lacks; empty for none. Other nodes read it too, so
    /// this node's commands do not change it.
    /// </summary>
    public string SharedFile { get; init; } = "";

    /// <summary>
    /// Selects the configuration file. An explicitly specified path takes precedence. Otherwise the system service uses
    /// <see cref="SystemFile"/>, and a user's default node the file in $XDG_CONFIG_HOME or ~/.config. Any other node
    /// has a file in its state folder, and outside a container also reads the default node's.
    /// </summary>
    /// <param name="explicitPath">The value of <c>--config</c>; may be empty.</param>
    /// <param name="stateFolder">Absolute.</param>
    /// <param name="environment">Reads an environment variable.</param>
    public static DaemonConfigSources Resolve(
        string? explicitPath, string stateFolder, Func<string, string?> environment)
    {
        if (string.IsNullOrEmpty(explicitPath)) explicitPath = environment(FileVariable);
        var sources = Empty with { File = Path.Combine(stateFolder, FileName), Environment = environment };
        if (!string.IsNullOrEmpty(explicitPath))
            return sources with { File = Path.GetFullPath(explicitPath), IsExplicit = true };
        if (ContainerEnvironment.IsSet(environment)) return sources;
        if (stateFolder == StateFolder.SystemPath) return sources with { File = SystemFile };
        if (GetUserConfigFolder(environment) is not { } folder) return sources;
        var userFile = Path.Combine(folder, "weightswarm", FileName);
        return userFile == sources.File || IsDefaultFolder(stateFolder, environment)
            ? sources with { File = userFile } : sources with { SharedFile = userFile };
    }

    private static bool IsDefaultFolder(string stateFolder, Func<string, string?> environment)
    {
        try
        {
            return Normalise(stateFolder) == Normalise(StateFolder.GetDefaultPath(isRoot: false, environment));
        }
        catch (DaemonSetupException)
        {
            return false;
        }

        static string Normalise(string path) =>
            LinuxFileSyscalls.RealPath(path) ?? Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
    }

    // The XDG base directory specification requires relative paths to be ignored.
    private static string? GetUserConfigFolder(Func<string, string?> environment) =>
        environment("XDG_CONFIG_HOME") is { } config && Path.IsPathRooted(config) ? config
            : environment("HOME") is { Length: > 0 } home ? Path.Combine(home, ".config") : null;
}
