namespace WeightSwarm.Node.State.Store;

/// <summary>The kind of change to a row. The values are SQLite's action codes.</summary>
internal enum RowChange
{
    /// <summary>SQLITE_DELETE.</summary>
    Deleted = 9,
    /// <summary>SQLITE_INSERT.</summary>
    Added = 18,
    /// <summary>SQLITE_UPDATE.</summary>
    Changed = 23,
}
