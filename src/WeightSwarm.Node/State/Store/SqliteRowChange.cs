namespace WeightSwarm.Node.State.Store;

/// <summary>The kind of change to a row. The values are SQLite's action codes.</summary>
internal enum SqliteRowChange
{
    /// <summary>A row was deleted (SQLITE_DELETE).</summary>
    Deleted = 9,
    /// <summary>A row was inserted (SQLITE_INSERT).</summary>
    Added = 18,
    /// <summary>A row was updated (SQLITE_UPDATE).</summary>
    Changed = 23,
}
