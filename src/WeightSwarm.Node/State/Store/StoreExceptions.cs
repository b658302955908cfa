namespace WeightSwarm.Node.State.Store;

/// <summary>
/// Thrown when the node's database or stored state cannot be used. The message names the file, the problem and the
/// remedy.
/// </summary>
public class NodeStoreException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>The state folder's disk is full, read-only or failing. The message starts with the consequence.</summary>
public sealed class StateUnwritableException(string consequence, StateDiskFault fault)
    : NodeStoreException($"{consequence}, because {fault}")
{
    /// <summary>The cause and the remedy.</summary>
    public StateDiskFault Fault => fault;
}

/// <summary>The database file is corrupt. It is left unmodified, and the message gives the remedy.</summary>
public sealed class DatabaseCorruptException : NodeStoreException
{
    private const string RestartRemedy =
        "Start the daemon again: it will set the file aside and continue from its backup copy";

    /// <summary>Path of the corrupt file.</summary>
    public string DatabasePath { get; }

    /// <summary>SQLite's description of the corruption.</summary>
    public string Detail { get; }

    /// <summary>Creates the exception from the file's path and SQLite's description.</summary>
    public DatabaseCorruptException(string databasePath, string detail, Exception? inner = null)
        : this(databasePath, detail, RestartRemedy, inner) { }

    /// <summary>Creates the exception with a remedy other than a restart.</summary>
    internal DatabaseCorruptException(string databasePath, string detail, string remedy, Exception? inner)
        : base($"the database {databasePath} is damaged ({detail.TrimEnd('.')}). {remedy}.", inner) =>
        (DatabasePath, Detail) = (databasePath, detail.TrimEnd('.'));
}
