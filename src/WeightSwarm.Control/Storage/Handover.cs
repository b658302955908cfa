using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Linux;
using WeightSwarm.V1;

namespace WeightSwarm.Control.Storage;

/// <summary>An order of the owner to give up the copies in one donated folder, or in all.</summary>
/// <param name="Folder">The donated folder; empty for a drain.</param>
/// <param name="QuotaBytes">The size to which the folder shrinks; 0 if it is emptied.</param>
/// <param name="Cancel">Cancels the order; null if that is not to be suggested.</param>
public sealed record Handover(string Folder, ulong QuotaBytes, RemedyAction? Cancel)
{
    /// <summary>A running drain.</summary>
    public static Handover Drain { get; } = new("", 0, DonationActions.CancelDrain);

    /// <summary>The command that gives the order, without the program's name.</summary>
    internal string Arguments => Folder.Length == 0 ? "drain"
        : $"donate {(QuotaBytes == 0 ? "0" : $"{QuotaBytes}B")} {ShellQuoting.Quote(Folder)}";

    /// <summary>Returns the order that is emptying or shrinking a folder; null if there is none.</summary>
    public static Handover? From(DonationInfo donation)
    {
        var cancel = DonationActions.Cancel(donation);
        var isOverQuota = donation.UsedBytes > donation.QuotaBytes + donation.TrashBytes;
        return donation.GetState() switch
        {
            DonationState.Returning => new Handover(donation.Path, 0, cancel),
            DonationState.Draining => new Handover(donation.Path, 0, Cancel: null),
            DonationState.Present when isOverQuota => new Handover(donation.Path, donation.QuotaBytes, cancel),
            _ => null,
        };
    }
}
