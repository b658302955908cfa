namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>A setup problem that stops the daemon starting. The message gives the cause, place and fix.</summary>
public sealed class DaemonSetupException : Exception
{
    /// <summary>Creates the exception with a message for the machine's owner.</summary>
    public DaemonSetupException(string message) : base(message) { }

    /// <summary>Creates the exception with a message for the machine's owner and its cause.</summary>
    public DaemonSetupException(string message, Exception inner) : base(message, inner) { }
}
