namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>A setup problem that stops the daemon starting. The message gives the cause, place and fix.</summary>
public sealed class DaemonSetupException(string message, Exception? inner = null) : Exception(message, inner);
