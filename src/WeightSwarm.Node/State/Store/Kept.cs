namespace WeightSwarm.Node.State.Store;

/// <summary>How a table, or a key of the <c>meta</c> table, outlives the database.</summary>
[Flags]
internal enum Kept
{
    /// <summary>The data can be found again, or would be wrong later.</summary>
    No = 0,

    /// <summary>A change refreshes the copy that replaces a corrupt database.</summary>
    InLocalCopy = 1,

    /// <summary>The data is salvaged from a corrupt database that has no such copy.</summary>
    BySalvage = 2,

    /// <summary><c>keys backup</c> keeps the data, so it must still be right on another machine a year later.</summary>
    InBackup = 4,

    /// <summary>A decision that an old backup must not bring back.</summary>
    OnThisMachine = InLocalCopy | BySalvage,

    /// <summary>Data that is worth keeping, but changes too often to refresh the local copy each time.</summary>
    AsKnowledge = BySalvage | InBackup,

    /// <summary>A decision about the node's network, home or disks. An intact node keeps its own.</summary>
    AsDecision = InLocalCopy | BySalvage | InBackup,

    /// <summary>A decision that <c>keys restore --replace</c> replaces even on an intact node.</summary>
    AsSetting = AsDecision | 8,
}
