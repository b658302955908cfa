using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>The remedies that change a donated folder, or cancel its handover.</summary>
public static class DonationActions
{
    private const long Megabyte = 1_000_000;
    private const string CancelLabel = "Cancel and keep donating";

    /// <summary>Cancels the handover of the whole node.</summary>
    public static RemedyAction CancelDrain { get; } = new(RemedyActionKind.CancelHandover, "drain cancel", CancelLabel);

    /// <summary>Cancels the handover of one folder.</summary>
    public static RemedyAction Cancel(V1.DonationInfo donation) =>
        Create(RemedyActionKind.CancelHandover, FormatSize(GetKeptQuota(donation)), donation.Path, CancelLabel);

    /// <summary>
    /// Returns the quota, in bytes, that cancels a folder's handover: the one from before it began, or more if the
    /// contents and their metadata need more.
    /// </summary>
    public static long GetKeptQuota(V1.DonationInfo donation)
    {
        var (quota, used) = ((long)donation.QuotaBytes, (long)donation.UsedBytes);
        if (used > quota) quota = (long)donation.PreviousQuotaBytes;
        return used <= quota ? quota : (used / Megabyte + 2) * Megabyte;
    }

    /// <summary>Takes over a folder; the owner must choose the size if the quota is 0.</summary>
    public static RemedyAction TakeOver(long quotaBytes, string path)
    {
        var action = Donate(quotaBytes, path, "Take over the folder");
        return action with { Kind = RemedyActionKind.TakeOver, Arguments = $"{action.Arguments} --take-over" };
    }

    /// <summary>Formats a quota without rounding it.</summary>
    public static string FormatSize(long bytes) => bytes % Megabyte == 0 ? $"{bytes / Megabyte}MB" : $"{bytes}B";

    /// <summary>Donates a folder; the owner must choose the size if the quota is 0.</summary>
    internal static RemedyAction Donate(long quotaBytes, string path, string label) =>
        Create(RemedyActionKind.Donate, quotaBytes == 0 ? null : FormatSize(quotaBytes), path, label);

    internal static RemedyAction Stop(string path, string label = "Stop donating it") =>
        Create(RemedyActionKind.StopDonating, "0", path, label);

    private static RemedyAction Create(RemedyActionKind kind, string? size, string path, string label) =>
        new(kind, $"donate {size ?? "SIZE"} {ShellQuoting.Quote(path)}", label)
        {
            Subjects = [path],
            Value = size ?? "",
        };
}
