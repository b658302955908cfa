namespace WeightSwarm.Platform.Runtime;

/// <summary>The consequence of an error in background work.</summary>
public enum BackgroundErrorKind
{
    /// <summary>The daemon stops.</summary>
    Fatal,

    /// <summary>A bug. The work is retried, <c>status</c> reports it, and the log has the stack trace.</summary>
    Bug,

    /// <summary>A fault of a file, a socket or the engine. The work is retried, and <c>status</c> reports it.</summary>
    Environment,

    /// <summary>The result of a problem that <c>status</c> reports already. The work is retried.</summary>
    AlreadyReported,
}

/// <summary>Decides which errors stop the daemon. Implementations must be thread-safe.</summary>
public interface IBackgroundErrorPolicy
{
    /// <summary>Classifies an exception from work of <paramref name="owner"/> (null: of no loop).</summary>
    BackgroundErrorKind Classify(BackgroundLoop? owner, Exception exception);
}
