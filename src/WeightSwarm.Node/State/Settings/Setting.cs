using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.State.Settings;

/// <summary>
/// The definition and documentation of one setting. Immutable. The name has the form <c>section.key</c>. The default is
/// given as it would be written, and is empty if there is none.
/// </summary>
public sealed record Setting(string Name, SettingValueType Kind, string Default, string Description)
{
    /// <summary>The start of a command that changes this daemon's configuration file, for remedies.</summary>
    public static string ConfigCommand => $"{(ServiceSandbox.IsService ? "sudo " : "")}weightswarm config";

    /// <summary>The environment variable that sets this setting; empty if there is none.</summary>
    public string Variable { get; init; } = "";

    /// <summary>The <c>weightswarm daemon</c> option that sets this setting; empty if there is none.</summary>
    public string Flag { get; init; } = "";

    /// <summary>Whether the setting accepts several values.</summary>
    public bool IsList { get; init; }

    /// <summary>Whether changes apply without a restart.</summary>
    public bool IsLive { get; init; }

    /// <summary>Whether the setting's TOML section may appear several times, as <c>[[section]]</c>.</summary>
    public bool IsRepeated { get; init; }

    /// <summary>Whether the setting is required in each instance of its repeated section.</summary>
    public bool IsRequired { get; init; }

    /// <summary>
    /// The value that a new node uses if the setting is not set, although an upgraded node keeps its old behaviour;
    /// empty if the two do not differ.
    /// </summary>
    public string NewNodeDefault { get; init; } = "";

    /// <summary>An example value, shown when there is no <see cref="Default"/>.</summary>
    public string Example { get; init; } = "";

    /// <summary>The name of the setting's TOML section, without brackets.</summary>
    public string Section => Name[..Name.LastIndexOf('.')];

    /// <summary>The setting's key within its TOML section.</summary>
    public string Key => Name[(Name.LastIndexOf('.') + 1)..];

    /// <summary>Returns the warning for a valid value that may be misread; null if there is none.</summary>
    public string? FindWarning(string text) => Kind == SettingValueType.Rate ? AmbiguousRate.Find(text)?.Warning : null;
}
