using WeightSwarm.Control.Replies;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>
/// Decides whether the owner has agreed to what an <c>unshare</c> erases. Every erasure needs a yes, because the other
/// copies are only reported: their owners may be deleting them at the same moment.
/// </summary>
public static class UnshareConsent
{
    /// <summary>Whether the removal erases data without waiting for proofs of other copies.</summary>
    public static bool IsNeeded(UnshareReply preview) => preview is { Deletes: true, InDonation: true };

    /// <summary>Whether the removal erases weights or commits that no other online node is known to have.</summary>
    public static bool MayLoseData(UnshareReply preview) => FindObjection(preview, new DeletionConsent()) is not null;

    /// <summary>Returns the consent of an owner who has said yes to a preview; null if it erases nothing.</summary>
    public static DeletionConsent? FromPreview(UnshareReply preview) => IsNeeded(preview)
        ? new() { LastCopy = preview.OtherCopies == 0, LastCommits = { preview.LastCommits } } : null;

    /// <summary>Returns the error for a removal that erases more than the consent covers; otherwise null.</summary>
    public static CommandException? FindObjection(UnshareReply preview, DeletionConsent? consent)
    {
        if (!IsNeeded(preview) || consent is { LastCopy: true }) return null;
        var losesMore = preview.OtherCopies == 0 || preview.LastCommits.Except(consent?.LastCommits ?? []).Any();
        if (consent is not null && !losesMore) return null;
        return new CommandException(
            ErrorCode.NotConfirmed,
            $"nothing was deleted of {preview.GetLabel()}, because " +
            (losesMore ? "this may be the last copy" : "the deletion was not confirmed"));
    }
}
