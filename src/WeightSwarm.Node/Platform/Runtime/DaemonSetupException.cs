namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>
/// A setup problem that prevents the daemon from starting. The message says what is wrong, where, and how to fix it.
/// </summary>
public sealed class DaemonSetupException : Exception
{
    /// <summary>Creates the exception with a message for the machine's owner.</summary>
    public DaemonSetupException(string message) : base(message) { }

    /// <summary>Creates the exception with a message for the machine's owner and its cause.</summary>
    public DaemonSetupException(string message, Exception inner) : base(message, inner) { }
}
