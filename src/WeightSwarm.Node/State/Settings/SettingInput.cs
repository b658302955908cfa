using System.Collections.Immutable;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Where a daemon's settings are read from; the same each time that it reads them.</summary>
/// <param name="File">Absolute path of the configuration file; empty: none.</param>
/// <param name="IsNamed">The owner named that file, so it has to be there.</param>
/// <param name="Environment">Reads a variable.</param>
/// <param name="Flags">What the command line said, by option.</param>
public sealed record SettingInput(
    string File, bool IsNamed, Func<string, string?> Environment,
    ImmutableDictionary<string, ImmutableArray<string>> Flags)
{
    /// <summary>The system service's file.</summary>
    public const string FileOfSystem = "/etc/weightswarm/weightswarm.toml";

    /// <summary>The variable that names another file.</summary>
    public const string FileVariable = "WEIGHTSWARM_CONFIG";

    /// <summary>Nobody says anything.</summary>
    public static SettingInput Nothing { get; } =
        new("", false, _ => null, ImmutableDictionary<string, ImmutableArray<string>>.Empty);

    /// <summary>
    /// The file of a daemon: the one that is named, else the system's for the system's state folder, else the user's
    /// own in $XDG_CONFIG_HOME or ~/.config.
    /// </summary>
    /// <param name="named">What <c>--config</c> said; may be empty.</param>
    /// <param name="stateFolder">Absolute.</param>
    /// <param name="environment">Reads a variable.</param>
    public static SettingInput Of(string? named, string stateFolder, Func<string, string?> environment)
    {
        if (string.IsNullOrEmpty(named)) named = environment(FileVariable);
        var file = !string.IsNullOrEmpty(named) ? Path.GetFullPath(named)
            : stateFolder == StateFolder.OfSystem ? FileOfSystem
            : OfUser(environment) is { } folder ? Path.Combine(folder, "weightswarm", "weightswarm.toml")
            : "";
        return Nothing with { File = file, IsNamed = !string.IsNullOrEmpty(named), Environment = environment };
    }

    // The XDG base directory specification: a relative path is to be ignored.
    private static string? OfUser(Func<string, string?> environment) =>
        environment("XDG_CONFIG_HOME") is { } config && Path.IsPathRooted(config) ? config
            : environment("HOME") is { Length: > 0 } home ? Path.Combine(home, ".config") : null;
}
