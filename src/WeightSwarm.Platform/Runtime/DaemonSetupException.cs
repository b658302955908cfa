namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// A setup problem that stops the daemon from starting. The message tells the machine's owner what is wrong, with which
/// file or setting, and how to fix it.
/// </summary>
public sealed class DaemonSetupException(string message, Exception? inner = null) : Exception(message, inner)
{
    /// <summary>
    /// The name of the setting whose port cannot be opened; empty for any other problem. The message then has no
    /// remedy, because that depends on where the setting's value comes from.
    /// </summary>
    public string PortSetting { get; init; } = "";
}
