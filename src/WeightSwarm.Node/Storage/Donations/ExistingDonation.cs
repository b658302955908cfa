using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>An existing donated folder as <c>donate --take-over</c> finds it on disk.</summary>
/// <param name="Path">Absolute, links resolved.</param>
/// <param name="Marker">Null if it is missing or damaged.</param>
/// <param name="UsedBytes">The disk space allocated to its contents.</param>
/// <param name="CutFiles">Whether it has one file per slice (<see cref="DonationMarkerFile.CutFiles"/>).</param>
/// <param name="Rejection">Why the folder cannot be taken over; null if it can.</param>
public sealed record ExistingDonation(
    string Path, DonationMarkerFile? Marker, long UsedBytes, bool CutFiles, DonateResult? Rejection)
{
    /// <summary>
    /// Returns the real path of the donated folder that the user means: the given folder or, if that is not donated and
    /// has a <see cref="ServiceSandbox.Subfolder"/>, that subfolder.
    /// </summary>
    public static string Locate(string path)
    {
        var real = DiskFiles.Resolve(path);
        var nested = System.IO.Path.Combine(real, ServiceSandbox.Subfolder);
        return DiskFiles.FolderExists(nested) && !DonationStructure.IsDonation(real)
            ? DiskFiles.Resolve(nested) : real;
    }

    /// <summary>
    /// Inspects an existing donated folder before this node reuses it, checking every directory entry. Reads no model
    /// data and changes nothing.
    /// </summary>
    /// <exception cref="IOException">The disk fails.</exception>
    internal static ExistingDonation Inspect(string given, CancellationToken cancellation)
    {
        var path = Locate(given);
        ExistingDonation Reject(DonateResult rejection) => new(path, null, 0, false, rejection);
        if (DiskFiles.FolderExists(path) && CheckEntry(path, path) is { } inaccessible) return Reject(inaccessible);
        if (!DonationStructure.IsDonation(path))
            return Reject(DonateResult.Reject(
                DonateOutcome.NotFound,
                $"{path} is not a donated folder, so there is nothing to take over: check that its disk is mounted. " +
                $"`weightswarm ls --wide --from {ShellQuoting.Quote(path)}` finds donated folders below it"));
        var hasSliceFiles = false;
        var pending = new Stack<string>(DonationStructure.ListDataFolders(path));
        while (pending.TryPop(out var entry))
        {
            cancellation.ThrowIfCancellationRequested();
            if (CheckEntry(entry, path) is { } rejection) return Reject(rejection);
            hasSliceFiles |= DonationStructure.IsSliceFile(System.IO.Path.GetFileName(entry));
            if (!DiskFiles.FolderExists(entry)) continue;
            foreach (var child in DiskFiles.ListEntries(entry)) pending.Push(child);
        }
        var marker = DonationMarkerFile.TryRead(path) is { Node: not null } valid ? valid : null;
        return new ExistingDonation(
            path, marker, DonationStructure.CountBytes(path, cancellation), marker?.CutFiles ?? hasSliceFiles,
            null);
    }

    private static DonateResult? CheckEntry(string entry, string donation)
    {
        if (DiskFiles.ReadMetadata(entry) is not { } metadata) return null;
        // The daemon would write through a link, to wherever the disk's last owner pointed it.
        if (metadata.Kind is not (FileKind.File or FileKind.Folder))
            return DonateResult.Reject(
                DonateOutcome.NotOurs,
                $"{entry} is a link or a special file, which WeightSwarm never creates there: move it out of " +
                donation);
        if (DiskFiles.GetWriteError(entry) is not { } reason) return null;
        var fault = DonationFault.NotWritable(
            donation, $"{entry}: {reason}", DiskFiles.IsReadOnly(entry));
        return DonateResult.Reject(
            DonateOutcome.Unavailable, $"{fault}. `weightswarm restore --from` works without write access");
    }
}
