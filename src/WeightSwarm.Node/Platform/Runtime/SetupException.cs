namespace WeightSwarm.Node.Platform.Runtime;

/// <summary>
/// A setup problem that prevents the daemon from starting. The message says what is wrong, where, and how to fix it.
/// </summary>
public sealed class SetupException : Exception
{
    /// <summary>Creates the exception with a message for the machine's owner.</summary>
    public SetupException(string message) : base(message) { }

    /// <summary>Creates the exception with a message for the machine's owner and its cause.</summary>
    public SetupException(string message, Exception inner) : base(message, inner) { }
}
