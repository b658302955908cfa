namespace WeightSwarm.Node.State.Settings;

/// <summary>Where a setting's value came from, in ascending order of precedence.</summary>
public enum SettingSource
{
    /// <summary>The built-in default.</summary>
    Default,
    /// <summary>The configuration file.</summary>
    File,
    /// <summary>The daemon's environment.</summary>
    Environment,
    /// <summary>The daemon's command line.</summary>
    Flag,
    /// <summary>A command sent to the running daemon, which stores the value.</summary>
    Command,
}

/// <summary>The location where a value was set, so that the owner can find it.</summary>
/// <param name="Source">The kind of source.</param>
/// <param name="Name">The file's path, or the name of the variable, option or command.</param>
/// <param name="Line">One-based line number in the file; 0 if there is none.</param>
public readonly record struct SettingLocation(SettingSource Source, string Name, int Line = 0)
{
    /// <summary>The location of a default value.</summary>
    public static SettingLocation Default { get; } = new(SettingSource.Default, "default");

    /// <summary>Formats the location as FILE:LINE, a variable or option name, or "default".</summary>
    public override string ToString() =>
        Line == 0 ? Name : string.Create(CultureInfo.InvariantCulture, $"{Name}:{Line}");
}

/// <summary>
/// An error in one setting's value or in one line of the configuration file. <c>Setting</c> is empty if unknown,
/// <c>Value</c> is the text as written and may be empty, and <c>Problem</c> includes the remedy.
/// </summary>
public sealed record SettingError(SettingLocation Place, string Setting, string Value, string Problem)
{
    /// <summary>Formats the error as one line.</summary>
    public override string ToString() =>
        Setting.Length == 0 || Place.Source != SettingSource.File ? $"{Place}: {Problem}"
            : $"{Place}: {Setting}: {Problem}";
}
