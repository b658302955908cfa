using System.Text.Json;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Why a donated folder cannot be used normally.</summary>
public enum DonationFaultCause
{
    /// <summary>The folder is missing, or its volume is unresponsive or has been replaced.</summary>
    Away,
    /// <summary>The volume is mounted read-only.</summary>
    ReadOnly,
    /// <summary>This process lacks read or write permission.</summary>
    NotPermitted,
    /// <summary>Reading the folder fails with a disk error.</summary>
    Unreadable,
    /// <summary>The folder's disk is failing, so its data is being moved elsewhere.</summary>
    Failing,
    /// <summary>A write to the folder's volume failed, so downloads to it are paused for a while.</summary>
    BackingOff,
    /// <summary>The folder was set up for sparse files, which its volume lacks.</summary>
    NoSparseFiles,
    /// <summary>The process or the system has run out of file descriptors.</summary>
    TooManyOpenFiles,
}

/// <summary>
/// A problem that prevents normal use of a donated folder. The description and remedy are sentence fragments for use in
/// longer messages. The remedy has commands in backticks, and is empty if there is none.
/// </summary>
public sealed record DonationFault(DonationFaultCause Cause, string Description, RemedyList Remedies)
{
    internal static DonationFault BackingOff { get; } = new(
        DonationFaultCause.BackingOff, "a write to its volume failed",
        "downloads to this folder will resume after a delay");

    /// <summary>Whether the folder is gone from a disk that is still mounted.</summary>
    internal bool IsDeleted { get; init; }

    /// <summary>Whether the disk is healthy, and this process only lacks permissions or file descriptors.</summary>
    internal bool IsTemporary =>
        Cause is DonationFaultCause.NotPermitted or DonationFaultCause.TooManyOpenFiles;

    /// <inheritdoc/>
    public override string ToString() => Remedies.Choices.IsEmpty ? Description : $"{Description}: {Remedies.Text}";

    internal static DonationFault Missing(Donation donation) => new(
        DonationFaultCause.Away, $"the folder {donation.Path} is missing", SuggestMount(donation));

    internal static DonationFault NoMarker(Donation donation)
    {
        var missing = $"{DonationMarkerFile.GetPath(donation.Path)} is missing";
        return DiskFiles.FolderExists(DonationStructure.GetModelsFolder(donation.Path))
            ? new(DonationFaultCause.Away, $"{missing}: it was deleted, or one disk of a pool is not mounted",
                SuggestTakeOverOrMount(donation, "if all its disks are mounted"))
            : new(DonationFaultCause.Away,
                $"{missing}: the volume of {donation.Path} is not mounted, or a different one is mounted there",
                SuggestMount(donation));
    }

    /// <summary>
    /// The wrong disk is mounted: its marker file names another donated folder, of this node or another.
    /// </summary>
    internal static DonationFault OtherDisk(Donation donation, DonationMarkerFile marker, bool isOwn) => new(
        DonationFaultCause.Away,
        $"{DonationMarkerFile.GetPath(donation.Path)} belongs to another donated folder " +
        (isOwn ? "of this node" : $"(of node {marker.Node})"),
        RemedyList.FromString($"mount the original volume at {donation.Path}").Or(
            isOwn ? SuggestSwitch(marker.QuotaBytes > 0 ? marker.QuotaBytes : donation.QuotaBytes, donation.Path)
                : SuggestForget(donation.Path, condition: ""),
            ", or "));

    internal static DonationFault NotResponding(string path) => new(
        DonationFaultCause.Away, $"the volume of {path} is not responding",
        RemedyList.FromString("check its disk or file server; the folder is used again once it responds")
            .Or(SuggestForget(path, "If it is permanently gone, ")));

    internal static DonationFault Failing(Donation donation)
    {
        var stop = DonationActions.Stop(donation.Path).Suggest(
            command => $"replace the disk, and stop donating the folder with {command}", "Then replace the disk");
        var keep = DonationActions.Donate(donation.QuotaBytes, donation.Path, "Keep using the disk").Suggest(
            command => $"if the disk is healthy, keep using it with {command}", "Only if the disk is healthy");
        return new(DonationFaultCause.Failing, donation.Drain!.Reason, stop.Or(keep, "; or, "));
    }

    /// <summary>The folder was set up for sparse files, but its volume does not support them.</summary>
    internal static DonationFault NoSparseFiles(string path) => new(
        DonationFaultCause.NoSparseFiles,
        $"the file system of {path} (exFAT, FAT or similar) does not support sparse files, so nothing new is stored " +
        "there",
        DonationActions.Stop(path).Suggest(
            command => $"empty the folder with {command}, and donate it again once other nodes have copied its models",
            "Donate it again once other nodes have copied its models"));

    internal static DonationFault Sandboxed(string path) => new(
        DonationFaultCause.NotPermitted, $"the service is not allowed to write to {path}",
        $"let it write there: `sudo weightswarm service install --folder {ShellQuoting.Quote(path)}`");

    internal static DonationFault NotWritable(string path, string reason, bool isReadOnly)
    {
        var remedy = isReadOnly ? FileSystemIdentifier.FormatRemountHint(path) : FileAccessCheck.SuggestFix(path, path);
        return new(
            isReadOnly ? DonationFaultCause.ReadOnly : DonationFaultCause.NotPermitted,
            $"{path} is not writable ({reason})", remedy);
    }

    /// <summary>Creates the fault for a marker file that is unreadable or malformed.</summary>
    internal static DonationFault FromMarkerError(Donation donation, Exception error) =>
        (error is InvalidDataException ? error.InnerException : error) is { } cause and not JsonException
            ? FromReadError(donation.Path, cause)
            : new(DonationFaultCause.Away, error.Message,
                SuggestTakeOverOrMount(donation, "if this is the disk that you donated"));

    internal static DonationFault FromReadError(string path, Exception error)
    {
        var description = $"{path} cannot be read ({error.Message})";
        var checkDisk = RemedyList.FromString("check its disk or file server")
            .Or(SuggestForget(path, "if the disk is dead, "), "; ");
        return Disk.Classify(error) switch
        {
            DiskError.NotResponding => NotResponding(path),
            DiskError.TooManyOpenFiles =>
                new(DonationFaultCause.TooManyOpenFiles, description, FileAccessCheck.OpenFileLimitRemedy),
            DiskError.AccessDenied =>
                new(DonationFaultCause.NotPermitted, description, FileAccessCheck.SuggestFix(path, path)),
            DiskError.Failing => new(DonationFaultCause.Unreadable, description, checkDisk),
            _ => new(DonationFaultCause.Away, description, checkDisk),
        };
    }

    /// <summary>Returns the command that donates a folder with a quota in bytes.</summary>
    public static string FormatDonate(long quotaBytes, string path) =>
        DonationActions.Donate(quotaBytes, path, label: "").Command;

    internal static string SuggestTakeOver(long quotaBytes, string path) =>
        $"adopt the folder and its models with `{DonationActions.TakeOver(quotaBytes, path).Command}`";

    private static RemedyList SuggestTakeOverOrMount(Donation donation, string condition) =>
        DonationActions.TakeOver(donation.QuotaBytes, donation.Path)
            .Suggest(_ => $"{condition}, {SuggestTakeOver(donation.QuotaBytes, donation.Path)}", $"Only {condition}")
            .Or(SuggestMount(donation), "; otherwise ");

    private static RemedyList SuggestSwitch(long quotaBytes, string path) =>
        DonationActions.Donate(quotaBytes, path, "Use the disk that is there now")
            .Suggest(command => $"switch to the volume that is mounted there now by running {command}");

    private static RemedyList SuggestMount(Donation donation) =>
        RemedyList.FromString($"mount its volume{ContainerEnvironment.MountAdvice}")
            .Or(SuggestForget(donation.Path, "if it is permanently gone, "), "; ")
            .Or("if it has moved, donate it at its new path", "; ");

    private static RemedyList SuggestForget(string path, string condition) =>
        DonationActions.Stop(path, "Forget this disk").Suggest(
            command => $"{condition}forget it with {command}", "If it is permanently gone. No file is deleted");
}
