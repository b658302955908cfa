namespace WeightSwarm.Platform.Runtime;

/// <summary>
/// A setup problem that stops the daemon from starting. The message tells the machine's owner what is wrong, with which
/// file or setting, and how to fix it.
/// </summary>
public sealed class DaemonSetupException(string message, Exception? inner = null) : Exception(message, inner);
