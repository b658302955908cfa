namespace WeightSwarm.Node.State.Store;

/// <summary>The kind of change to a row. The values are SQLITE_DELETE, SQLITE_INSERT and SQLITE_UPDATE.</summary>
internal enum SqliteRowChange
{
    Deleted = 9,
    Added = 18,
    Changed = 23,
}
