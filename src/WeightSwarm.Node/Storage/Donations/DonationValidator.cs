using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Checks, without changing it, whether a folder can be donated. Checks return null on success.</summary>
internal sealed class DonationValidator(
    NodeId self, string stateFolder, IVolumeInspector volumes, DonationProbe probe)
{
    /// <summary>The default donated folder: the only one inside the state folder that may be donated.</summary>
    internal string DefaultPath { get; } = DonationStructure.GetDefaultPath(stateFolder);

    private const long Megabyte = 1_000_000;

    private readonly string _state = DiskFiles.Resolve(stateFolder);

    /// <summary>Rejects a path that overlaps another donated folder or the daemon's own files.</summary>
    internal DonateResult? CheckOverlap(string path, ImmutableArray<Donation> others)
    {
        foreach (var other in others)
        {
            if (Paths.IsWithin(path, other.Path))
                return RejectOverlap(
                    $"{path} is inside the donated folder {other.Path}: change that folder's size instead");
            if (Paths.IsWithin(other.Path, path))
                return RejectOverlap(
                    $"{path} contains the donated folder {other.Path}, and donated folders cannot be nested: " +
                    "choose a folder next to it");
        }
        if (Paths.IsWithin(_state, path))
            return RejectOverlap(
                $"{path} contains the daemon's state folder {_state}: donate a folder inside it, such " +
                $"as {path}/weightswarm");
        if (Paths.IsWithin(path, _state) && !Paths.IsWithin(path, DefaultPath))
            return RejectOverlap(
                $"{path} is inside the daemon's state folder {_state}: donate {DefaultPath}, or a folder elsewhere");
        return null;
    }

    /// <summary>Rejects a quota that can never fit on the volume alongside its other donated folders.</summary>
    internal DonateResult? CheckSize(long quotaBytes, string path, VolumeInfo volume, ImmutableArray<Donation> others)
    {
        var elsewhere = others.Where(o => probe.GetVolume(o.Path)?.Device == volume.Device).Sum(o => o.QuotaBytes);
        return volume.ExplainTooLarge(quotaBytes, path, elsewhere) is { } reason
            ? DonateResult.Reject(DonateOutcome.TooLargeForVolume, reason) : null;
    }

    /// <summary>
    /// Rejects a folder that another node uses, or that has unrelated files where this node would store its data.
    /// </summary>
    internal DonateResult? CheckContents(
        long quotaBytes, string path, ImmutableArray<Donation> others, out Guid? ownId)
    {
        ownId = null;
        if (!DiskFiles.FolderExists(path)) return DiskFiles.Exists(path) ? DonateResult.RejectNotAFolder(path) : null;
        DonationMarkerFile? marker;
        try
        {
            marker = DonationMarkerFile.Read(path);
        }
        catch (InvalidDataException e)
        {
            if (e.InnerException is { } cause && Disk.Classify(cause) == DiskError.AccessDenied)
                return DonateResult.Reject(
                    DonateOutcome.NotWritable, $"{DonationFault.FromReadError(path, cause)}");
            return RejectNotOurs($"{e.Message}. If no other node uses {path}, {SuggestTakeOver(quotaBytes, path)}");
        }
        if (marker is null) return CheckUnmarked(quotaBytes, path);
        if (marker.Node != self.ToString())
            return RejectNotOurs(
                $"{path} is donated to the node {marker.Node}, not to this one ({self}), and may hold the last copy " +
                $"of a model. If that node is gone, {SuggestTakeOver(quotaBytes, path)}");
        if (others.FirstOrDefault(o => o.Id == marker.Donation) is { } same)
            return RejectSameFolder(path, same) ?? RejectOverlap(
                $"{path} is a copy of the donated folder {same.Path}, which is still available. To use the copy " +
                "instead, unmount or rename the original and run this command again. To use both, " +
                SuggestTakeOver(quotaBytes, path));
        ownId = marker.Donation;
        return null;
    }

    /// <summary>
    /// Checks whether <c>donate --take-over</c> may reuse a previously donated folder. Rejects it if this node expects
    /// a different disk at that path, or if the quota is smaller than the folder's contents.
    /// </summary>
    internal DonateResult? CheckTakeOver(
        long quotaBytes, ExistingDonation folder, ImmutableArray<Donation> all)
    {
        var (path, others) = (folder.Path, all.RemoveAll(donation => donation.Path == folder.Path));
        if (volumes.GetVolume(path) is { IsSandboxed: true })
            return DonateResult.Reject(DonateOutcome.NotWritable, $"{DonationFault.Sandboxed(path)}");
        if ((CheckOverlap(path, others) ?? folder.Rejection) is { } rejection) return rejection;
        if (volumes.GetVolume(path) is not { } volume) return DonateResult.RejectNotAFolder(path);
        if (others.FirstOrDefault(other => other.Id == folder.Marker?.Donation) is { } same
            && RejectSameFolder(path, same) is { } alias) return alias;
        if (folder.Marker is { } marker && all.Any(known => known.Path == path && known.Id != marker.Donation))
            return RejectOverlap(
                $"this node expects another donated disk at {path}: mount this one at a different path, or first " +
                $"forget the other with `weightswarm donate 0 {ShellQuoting.Quote(path)}`");
        // Rounded up, with at least a megabyte to spare for recovery metadata.
        var enough = (folder.UsedBytes / Megabyte + 2) * Megabyte;
        if (quotaBytes < folder.UsedBytes)
            return DonateResult.Reject(
                DonateOutcome.SmallerThanContents,
                $"{path} holds {ByteSize.Format(folder.UsedBytes)}, more than the {ByteSize.Format(quotaBytes)} you " +
                $"offered. Nothing was changed: {SuggestTakeOver(enough, path)}; you can donate less afterwards");
        return quotaBytes <= enough ? null : CheckSize(quotaBytes, path, volume, others);
    }

    private static DonateResult? CheckUnmarked(long quotaBytes, string path)
    {
        if (DonationStructure.IsDonation(path))
            return RejectNotOurs(
                $"{path} holds donated models, but its marker file is missing: {SuggestTakeOver(quotaBytes, path)}");
        foreach (var folder in DonationStructure.ListDataFolders(path))
            if (DiskFiles.FileExists(folder)
                || (DiskFiles.FolderExists(folder) && DiskFiles.ListEntries(folder).Length > 0))
                return RejectNotOurs(
                    $"{folder} already exists, but WeightSwarm must create it itself: choose another folder, or " +
                    "move it away");
        return null;
    }

    /// <summary>Rejects a path that is an alias of an existing donated folder, such as a bind mount.</summary>
    private DonateResult? RejectSameFolder(string path, Donation known) =>
        probe.ReadOwnId(known.Path) is not null && IdentifyMarker(path) == IdentifyMarker(known.Path)
            ? RejectOverlap(
                $"{path} is the donated folder {known.Path} under another name: change that folder's size instead")
            : null;

    // Device numbers are not compared, because they differ between two mounts of one network share.
    private static (ulong Inode, long ChangedNs)? IdentifyMarker(string folder) =>
        DiskFiles.ReadStamp(DonationMarkerFile.GetPath(folder)) is { } stamp
            ? (stamp.Inode, stamp.ChangedNs) : null;

    private static string SuggestTakeOver(long quotaBytes, string path) =>
        DonationFault.SuggestTakeOver(quotaBytes, path);

    private static DonateResult RejectOverlap(string message) => DonateResult.Reject(DonateOutcome.Overlaps, message);

    private static DonateResult RejectNotOurs(string message) => DonateResult.Reject(DonateOutcome.NotOurs, message);
}
