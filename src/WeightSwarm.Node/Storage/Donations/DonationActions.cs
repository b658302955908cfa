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
    public static RemedyAction Cancel(long quotaBytes, long usedBytes, string path) =>
        Create(RemedyActionKind.CancelHandover, FormatSize(GetKeptQuota(quotaBytes, usedBytes)), path, CancelLabel);

    /// <summary>Returns a quota with which a folder keeps its contents, and has room for their metadata.</summary>
    public static long GetKeptQuota(long quotaBytes, long usedBytes) =>
        usedBytes <= quotaBytes ? quotaBytes : (usedBytes / Megabyte + 2) * Megabyte;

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
