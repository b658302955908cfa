namespace WeightSwarm.Node.Monitoring.Diagnostics;

/// <summary>The state of a model's weights, as every report describes it. Worse states come later.</summary>
public enum ModelCondition
{
    /// <summary>The target is met.</summary>
    AtTarget,

    /// <summary>There are several copies, but fewer than the target.</summary>
    BelowTarget,

    /// <summary>Nodes have yet to fetch some data from the origin.</summary>
    Arriving,

    /// <summary>The data is on a disk that has not been verified yet.</summary>
    Checking,

    /// <summary>Only one of several copies is online.</summary>
    OneOnline,

    /// <summary>There is one copy, and there should be more.</summary>
    LastCopy,

    /// <summary>A deadline will delete copies that the target needs.</summary>
    Leaving,

    /// <summary>A copy exists, but none counts.</summary>
    Uncounted,

    /// <summary>No copy is online.</summary>
    Offline,

    /// <summary>Some data is only on disks that are unavailable.</summary>
    DiskMissing,

    /// <summary>Some data has no copy.</summary>
    Lost,
}
