namespace WeightSwarm.Node.Storage.Donations;

/// <summary>The reason that a donation cannot be used.</summary>
internal enum DonationFaultCause
{
    /// <summary>The folder is missing, or its volume is unresponsive or has been replaced.</summary>
    Away,
    /// <summary>The donation's volume is mounted read-only.</summary>
    ReadOnly,
    /// <summary>This process has no write permission.</summary>
    NotPermitted,
    /// <summary>The donation's contents cannot be read.</summary>
    Unreadable,
    /// <summary>The donation's disk is failing, so its data is being moved to other nodes.</summary>
    Failing,
    /// <summary>Backing off after a failed write.</summary>
    BackingOff,
    /// <summary>The file system does not support sparse files.</summary>
    NoSparseFiles,
}

/// <summary>A problem that prevents normal use of a donation.</summary>
/// <param name="Cause">The kind of problem.</param>
/// <param name="Description">The description, phrased to follow a colon.</param>
/// <param name="Remedy">The fix, phrased the same way, with commands in backticks; empty if there is none.</param>
internal sealed record DonationFault(DonationFaultCause Cause, string Description, string Remedy)
{
    public override string ToString() => Remedy.Length == 0 ? Description : $"{Description}: {Remedy}";
}
