using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

internal enum DonateOutcome
{
    Created,
    /// <summary>
    /// The folder was already donated and now has the new quota. Any pending return of the space to its owner is
    /// cancelled.
    /// </summary>
    QuotaChanged,
    ReturnStarted,
    /// <summary>There is no donated folder at that path to give back.</summary>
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
    NotWritable,
    /// <summary>The donated folder at that path is unavailable.</summary>
    Away,
}

/// <summary>
/// Result of the donate command. <c>Donation</c> is the updated donation, or null if rejected. <c>Message</c> tells the
/// owner what was done, or the error and its remedy. <c>Warning</c> is empty if there is none.
/// </summary>
internal sealed record DonateResult(DonateOutcome Outcome, Donation? Donation, string Message, string Warning)
{
    public bool Accepted => Donation is not null;

    internal static DonateResult Reject(DonateOutcome outcome, string message) => new(outcome, null, message, "");
}
