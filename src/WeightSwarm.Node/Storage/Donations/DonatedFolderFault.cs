namespace WeightSwarm.Node.Storage.Donations;

internal enum DonatedFolderFaultCause
{
    /// <summary>The folder is missing, or its volume is unresponsive or has been replaced.</summary>
    Away,
    ReadOnly,
    /// <summary>This process has no write permission.</summary>
    NotPermitted,
    Unreadable,
    /// <summary>The folder's disk is failing, so its data is being moved to other nodes.</summary>
    Failing,
    /// <summary>Backing off after a failed write.</summary>
    BackingOff,
    NoSparseFiles,
}

/// <summary>
/// A problem that prevents normal use of a donated folder. The description and remedy are phrased to follow a colon.
/// The remedy has commands in backticks, and is empty if there is none.
/// </summary>
internal sealed record DonatedFolderFault(DonatedFolderFaultCause Cause, string Description, string Remedy)
{
    public override string ToString() => Remedy.Length == 0 ? Description : $"{Description}: {Remedy}";
}
