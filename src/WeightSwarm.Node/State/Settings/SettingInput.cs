using System.Collections.Immutable;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.State.Settings;

/// <summary>The sources of a daemon's settings, which stay the same across reloads.</summary>
/// <param name="File">Absolute path of the configuration file; empty for none.</param>
/// <param name="IsNamed">Whether the owner specified the file explicitly, in which case it must exist.</param>
/// <param name="Environment">Reads an environment variable.</param>
/// <param name="Flags">Command-line values by option.</param>
public sealed record SettingInput(
    string File, bool IsNamed, Func<string, string?> Environment,
    ImmutableDictionary<string, ImmutableArray<string>> Flags)
{
    /// <summary>The system service's configuration file.</summary>
    public const string FileOfSystem = "/etc/weightswarm/weightswarm.toml";

    /// <summary>The environment variable that overrides the file's path.</summary>
    public const string FileVariable = "WEIGHTSWARM_CONFIG";

    /// <summary>No sources, so every setting has its default.</summary>
    public static SettingInput Nothing { get; } =
        new("", false, _ => null, ImmutableDictionary<string, ImmutableArray<string>>.Empty);

    /// <summary>
    /// Selects the configuration file: the one specified, otherwise the system file if the state folder is the
    /// system's, otherwise the user's file in $XDG_CONFIG_HOME or ~/.config.
    /// </summary>
    /// <param name="named">The value of <c>--config</c>; may be empty.</param>
    /// <param name="stateFolder">Absolute.</param>
    /// <param name="environment">Reads an environment variable.</param>
    public static SettingInput Of(string? named, string stateFolder, Func<string, string?> environment)
    {
        if (string.IsNullOrEmpty(named)) named = environment(FileVariable);
        var file = !string.IsNullOrEmpty(named) ? Path.GetFullPath(named)
            : stateFolder == StateFolder.OfSystem ? FileOfSystem
            : OfUser(environment) is { } folder ? Path.Combine(folder, "weightswarm", "weightswarm.toml")
            : "";
        return Nothing with { File = file, IsNamed = !string.IsNullOrEmpty(named), Environment = environment };
    }

    // The XDG base directory specification requires relative paths to be ignored.
    private static string? OfUser(Func<string, string?> environment) =>
        environment("XDG_CONFIG_HOME") is { } config && Path.IsPathRooted(config) ? config
            : environment("HOME") is { Length: > 0 } home ? Path.Combine(home, ".config") : null;
}
