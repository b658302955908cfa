using System.Globalization;

namespace WeightSwarm.Node.State.Settings;

/// <summary>Who set a value; each wins over those before it.</summary>
public enum SettingSource
{
    /// <summary>Nobody.</summary>
    Standard,
    /// <summary>The configuration file.</summary>
    File,
    /// <summary>The daemon's environment.</summary>
    Environment,
    /// <summary>The daemon's command line.</summary>
    Flag,
    /// <summary>A command to the running daemon, which keeps it.</summary>
    Command,
}

/// <summary>Where a value stands, so that its owner finds it.</summary>
/// <param name="Source">Who set it.</param>
/// <param name="Name">Path of the file, or name of the variable, option or command.</param>
/// <param name="Line">Of the file, from 1; 0: of none.</param>
public readonly record struct SettingPlace(SettingSource Source, string Name, int Line = 0)
{
    /// <summary>Nobody said anything.</summary>
    public static SettingPlace Standard { get; } = new(SettingSource.Standard, "default");

    /// <summary>"/etc/weightswarm/weightswarm.toml:3", "WEIGHTSWARM_LISTEN", "--listen" or "default".</summary>
    public override string ToString() =>
        Line == 0 ? Name : string.Create(CultureInfo.InvariantCulture, $"{Name}:{Line}");
}

/// <summary>What is wrong with one value, or with one line.</summary>
/// <param name="Place">Where it stands.</param>
/// <param name="Setting">As in the table; empty: none is known.</param>
/// <param name="Value">What was written; may be empty.</param>
/// <param name="Problem">What is wrong, and the remedy.</param>
public sealed record SettingFault(SettingPlace Place, string Setting, string Value, string Problem)
{
    /// <summary>In one line.</summary>
    public override string ToString() =>
        Setting.Length == 0 || Place.Source != SettingSource.File ? $"{Place}: {Problem}"
            : $"{Place}: {Setting}: {Problem}";
}
