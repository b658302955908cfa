namespace WeightSwarm.Node.State.Store;

/// <summary>The store cannot be used; the message names the file, what is wrong with it, and what to do.</summary>
public class StoreException : IOException
{
    /// <summary>With a message for the owner of the machine.</summary>
    public StoreException(string message) : base(message) { }

    /// <summary>With a message for the owner of the machine, and what caused it.</summary>
    public StoreException(string message, Exception inner) : base(message, inner) { }
}

/// <summary>The database file is damaged. It stays as it is, byte for byte; the message says what to do.</summary>
public sealed class StoreCorruptException : StoreException
{
    private const string Again = "Start the daemon again: it sets the file aside, and goes on from its copy";

    /// <summary>The damaged file.</summary>
    public string DatabasePath { get; }

    /// <summary>What is wrong with the file, in SQLite's own words.</summary>
    public string Detail { get; }

    /// <summary>For the file, with SQLite's own words on what is wrong.</summary>
    public StoreCorruptException(string databasePath, string detail, Exception? inner = null)
        : this(databasePath, detail, Again, inner) { }

    /// <summary>The same, where something else than a new start is the remedy.</summary>
    internal StoreCorruptException(string databasePath, string detail, string remedy, Exception? inner)
        : base($"the database {databasePath} is damaged ({detail.TrimEnd('.')}). {remedy}.", inner!) =>
        (DatabasePath, Detail) = (databasePath, detail.TrimEnd('.'));
}
