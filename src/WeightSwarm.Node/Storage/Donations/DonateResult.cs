using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>The result of a request to donate a folder or change its size.</summary>
public enum DonateOutcome
{
    /// <summary>The folder is now donated.</summary>
    Created,
    /// <summary>The folder was already donated and has the new quota. If it was being emptied, that stops.</summary>
    QuotaChanged,
    /// <summary>The donation ends once its replicas have moved elsewhere.</summary>
    ReturnStarted,
    /// <summary>The folder was unavailable, so it was removed from the database. No file was touched.</summary>
    Forgotten,
    /// <summary>An unavailable donated folder was recognised by its marker file at a new path.</summary>
    Moved,
    /// <summary>The command needs an existing donated folder, and there is none at that path.</summary>
    NotFound,
    /// <summary>The path is not absolute, or not a folder.</summary>
    BadPath,
    /// <summary>The volume is smaller than the quota plus the space that must be kept free.</summary>
    TooLargeForVolume,
    /// <summary>The folder to be donated already holds more data than the quota allows.</summary>
    SmallerThanContents,
    /// <summary>The folder was donated to another node, or holds files that are not this node's.</summary>
    NotOurs,
    /// <summary>The folder overlaps a donated folder or the state folder's own files.</summary>
    Overlaps,
    /// <summary>This process cannot write to the folder.</summary>
    NotWritable,
    /// <summary>The donated folder at that path is unavailable.</summary>
    Unavailable,
    /// <summary>The daemon runs in a container, and the folder is not on a persistent volume.</summary>
    NotOnVolume,
}

/// <summary>
/// Result of the donate command. <c>Donation</c> is the updated donation, or null if rejected. <c>Message</c> tells the
/// owner what was done, or the error and its remedy. <c>Warning</c> is empty if there is none.
/// </summary>
public sealed record DonateResult(DonateOutcome Outcome, Donation? Donation, string Message, string Warning)
{
    /// <summary>Whether the request was carried out.</summary>
    public bool Accepted => Donation is not null;

    internal static DonateResult Reject(DonateOutcome outcome, string message) => new(outcome, null, message, "");

    internal static DonateResult RejectNotAFolder(string path) =>
        Reject(DonateOutcome.BadPath, $"{path} is not a folder: choose another path");

    /// <summary>In a container, rejects a resolved path that is not on a persistent volume; otherwise null.</summary>
    internal static DonateResult? RejectUnlessPersistent(string path) =>
        ContainerEnvironment.ExplainNotPersistent(path) is not { } reason ? null
            : Reject(DonateOutcome.NotOnVolume, $"{reason}: {ContainerEnvironment.SuggestVolume(path)}");

    internal static DonateResult RejectNotWritable(string path, string reason) => Reject(
        DonateOutcome.NotWritable,
        $"{path} is not writable ({reason}): " + (!ContainerEnvironment.IsCurrent
            ? "choose a folder that this user can write to"
            : FileAccessCheck.IsWriteDenied(path) ? ContainerEnvironment.SuggestChown(path, isRecursive: false)
            : ContainerEnvironment.SuggestWritableMount(path)));

    /// <summary>
    /// Creates a success, with a warning if the folder is not writable, is over its quota or has too little free space
    /// to fill it.
    /// </summary>
    internal static DonateResult Accept(DonateOutcome outcome, DonationStatus status, string message)
    {
        var donation = status.Donation;
        var missing = donation.QuotaBytes - status.UsedBytes - (status.VolumeFreeBytes - donation.ReserveBytes);
        var warning = "";
        if (!status.IsWritable) warning = status.Reason;
        else if (status.UsedBytes > donation.QuotaBytes)
            warning = $"{donation.Path} holds {ByteSize.Format(status.UsedBytes)}, more than the new quota: the " +
                "excess will be moved to another donated folder or to other nodes first";
        else if (missing > 0)
            warning = $"only {ByteSize.Format(Math.Max(0, donation.QuotaBytes - missing))} fits in {donation.Path} " +
                $"for now: its volume has {ByteSize.Format(status.VolumeFreeBytes)} free, of which " +
                $"{ByteSize.Format(donation.ReserveBytes)} must stay free. The rest will be used when more space " +
                "is available";
        return new DonateResult(outcome, donation, message, warning);
    }
}
