namespace WeightSwarm.Export.Restore;

/// <summary>The steps of a restore.</summary>
public enum RestorePhase
{
    /// <summary>Getting the model's metadata.</summary>
    Locating,

    /// <summary>Hashing the files that the target already has.</summary>
    Comparing,

    /// <summary>Hashing the data of an earlier attempt.</summary>
    Checking,

    /// <summary>Reading this node's own replicas.</summary>
    Copying,

    /// <summary>Reading disks without a daemon.</summary>
    Reading,

    /// <summary>Downloading.</summary>
    Fetching,

    /// <summary>No seeder is sending data.</summary>
    Waiting,

    /// <summary>Hashing the restored files.</summary>
    Verifying,

    /// <summary>Moving the files into place.</summary>
    Publishing,

    /// <summary>Not a step, but a notice that the monthly traffic cap is reached.</summary>
    OverCap,

    /// <summary>Waiting for a paused node that has files of the commit.</summary>
    HolderPaused,
}
