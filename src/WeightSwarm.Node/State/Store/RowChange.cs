namespace WeightSwarm.Node.State.Store;

/// <summary>What happened to a row; the numbers are SQLite's (SQLITE_DELETE and its like).</summary>
internal enum RowChange
{
    /// <summary>It is gone.</summary>
    Deleted = 9,
    /// <summary>It is new.</summary>
    Added = 18,
    /// <summary>It says something else.</summary>
    Changed = 23,
}
