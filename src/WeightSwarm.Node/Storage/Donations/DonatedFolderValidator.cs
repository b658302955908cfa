using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Checks, without changing it, whether a folder can be donated. Checks return null on success.</summary>
internal sealed class DonatedFolderValidator(NodeId self, string stateFolder, IVolumeInspector volumes)
{
    /// <summary>The default donated folder: the only one inside the state folder that may be donated.</summary>
    internal string DefaultPath { get; } = Path.Combine(DonatedFolderPaths.Resolve(stateFolder), "donation");

    private const long Megabyte = 1_000_000;

    // A sleeping disk takes ten seconds to spin up.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(12);

    private readonly string _state = DonatedFolderPaths.Resolve(stateFolder);
    private readonly FolderQueryTimeoutRunner _probe = new(_timeout);

    private sealed record ProbeResult((DonatedFolderState State, DonatedFolderFault? Fault, VolumeInfo? Volume) Value);

    /// <summary>Rejects a path that overlaps another donated folder or the daemon's own files.</summary>
    internal DonateResult? CheckOverlap(string path, ImmutableArray<Donation> others)
    {
        foreach (var other in others)
        {
            if (DonatedFolderPaths.IsWithin(path, other.Path))
                return RejectOverlap(
                    $"{path} is inside the donation {other.Path}: change the size of that donation instead");
            if (DonatedFolderPaths.IsWithin(other.Path, path))
                return RejectOverlap(
                    $"{path} contains the donation {other.Path}, and donations cannot be nested: choose a " +
                    "folder next to it");
        }
        if (DonatedFolderPaths.IsWithin(_state, path))
            return RejectOverlap(
                $"{path} contains the daemon's state folder {_state}: donate a folder inside it, such " +
                $"as {path}/weightswarm");
        if (DonatedFolderPaths.IsWithin(path, _state) && !DonatedFolderPaths.IsWithin(path, DefaultPath))
            return RejectOverlap(
                $"{path} is inside the daemon's state folder {_state}: donate {DefaultPath}, or a folder elsewhere");
        return null;
    }

    /// <summary>Rejects a quota that can never fit on the volume alongside its other donated folders.</summary>
    internal DonateResult? CheckSize(long quotaBytes, string path, VolumeInfo volume, ImmutableArray<Donation> others)
    {
        var elsewhere = others.Where(o => GetVolume(o.Path)?.Device == volume.Device).Sum(o => o.QuotaBytes);
        var maxQuota = Math.Max(0, volume.TotalBytes - volume.ReserveBytes - elsewhere);
        if (quotaBytes <= maxQuota) return null;
        var othersText = elsewhere == 0 ? "" : $" and {ByteSize.Format(elsewhere)} is already donated";
        return DonateResult.Reject(
            DonateOutcome.TooLargeForVolume,
            $"{ByteSize.Format(quotaBytes)} does not fit on the volume of {path}: its size is " +
            $"{ByteSize.Format(volume.TotalBytes)}, of which {ByteSize.Format(volume.ReserveBytes)} is kept " +
            $"free{othersText}. Donate at most {ByteSize.Format(maxQuota)} ({maxQuota} bytes)");
    }

    /// <summary>Detects the file layout of a donated folder that already has a marker file.</summary>
    /// <exception cref="InvalidDataException">The marker cannot be read.</exception>
    internal DonatedFolderLayout DetectLayout(string path)
    {
        if (DonatedFolderMarkerFile.Read(path) is { CutFiles: true }) return DonatedFolderLayout.SliceFiles;
        try
        {
            return volumes.SupportsSparseFiles(path) ? DonatedFolderLayout.Sparse : DonatedFolderLayout.FullyAllocated;
        }
        catch (IOException e) when (DiskErrorClassifier.IsNoSpace(e))
        {
            // The volume is full, so nothing can be stored whatever the layout.
            return DonatedFolderLayout.Sparse;
        }
    }

    /// <summary>Creates the fault for an old-layout donated folder whose volume lacks sparse file support.</summary>
    internal static DonatedFolderFault CreateNoSparseFilesFault(string path) => new(
        DonatedFolderFaultCause.NoSparseFiles,
        $"the file system of {path} (exFAT, FAT or similar) does not support sparse files, so nothing new is stored " +
        "in its current layout",
        $"take it back with `weightswarm donate 0 {ShellText.Quote(path)}`, and donate it again once other nodes " +
        "have taken its models");

    /// <summary>Rejects a folder that belongs to another node, or has unrelated files in this node's paths.</summary>
    internal DonateResult? CheckContents(
        long quotaBytes, string path, ImmutableArray<Donation> others, out Guid? ownId)
    {
        ownId = null;
        if (!Directory.Exists(path)) return Path.Exists(path) ? RejectNotAFolder(path) : null;
        DonatedFolderMarkerFile? marker;
        try
        {
            marker = DonatedFolderMarkerFile.Read(path);
        }
        catch (InvalidDataException e)
        {
            return RejectNotOurs($"{e.Message}. If no other node uses {path}, {SuggestTakeOver(quotaBytes, path)}");
        }
        if (marker is null) return CheckUnmarked(quotaBytes, path);
        if (marker.Node != self.ToString())
            return RejectNotOurs(
                $"{path} is donated to the node {marker.Node}, not to this one ({self}), and may hold the last copy " +
                $"of a model. If that node is gone, {SuggestTakeOver(quotaBytes, path)}");
        if (others.FirstOrDefault(o => o.Id == marker.Donation) is { } same)
            return RejectOverlap(
                $"{path} is the donation {same.Path} under another name, or a copy of it: change the size " +
                "of that donation instead");
        ownId = marker.Donation;
        return null;
    }

    /// <summary>
    /// Rejects reusing a previously donated folder if that would mix up two disks, or if the quota is smaller than its
    /// contents.
    /// </summary>
    internal DonateResult? CheckTakeOver(
        long quotaBytes, ExistingDonatedFolder folder, ImmutableArray<Donation> all)
    {
        var (path, others) = (folder.Path, all.RemoveAll(donation => donation.Path == folder.Path));
        if ((CheckOverlap(path, others) ?? folder.Rejection) is { } rejection) return rejection;
        if (volumes.GetVolume(path) is not { } volume) return RejectNotAFolder(path);
        if (others.FirstOrDefault(other => other.Id == folder.Marker?.Donation) is { } same)
            return RejectOverlap($"{path} is this node's donation {same.Path}, or a copy of it: mount it at that path");
        if (folder.Marker is { } marker && all.Any(known => known.Path == path && known.Id != marker.Donation))
            return RejectOverlap(
                $"this node expects another donated disk at {path}: mount this one at a different path");
        // Rounded up, with at least a megabyte to spare for recovery metadata.
        var enough = (folder.UsedBytes / Megabyte + 2) * Megabyte;
        if (quotaBytes < folder.UsedBytes)
            return DonateResult.Reject(
                DonateOutcome.SmallerThanContents,
                $"{path} holds {ByteSize.Format(folder.UsedBytes)}, more than {ByteSize.Format(quotaBytes)}. Nothing " +
                $"was changed: {SuggestTakeOver(enough, path)}, and lower the size afterwards if you need to");
        return quotaBytes <= enough ? null : CheckSize(quotaBytes, path, volume, others);
    }

    /// <summary>Returns a folder's volume; null if the folder is missing or the volume does not respond.</summary>
    internal VolumeInfo? GetVolume(string folder) => _probe.Run(folder, () => volumes.GetVolume(folder));

    internal (DonatedFolderState State, DonatedFolderFault? Fault, VolumeInfo? Volume) Examine(Donation donation) =>
        _probe.Run(donation.Path, () => new ProbeResult(Probe(donation)))?.Value ?? CreateAwayResult(
            $"the volume of {donation.Path} is not responding",
            "check its disk or file server; the donation is served again once it responds");

    private (DonatedFolderState State, DonatedFolderFault? Fault, VolumeInfo? Volume) Probe(Donation donation)
    {
        var path = donation.Path;
        if (volumes.GetVolume(path) is not { } volume)
            return CreateAwayResult(
                $"the folder {path} is missing",
                "mount its volume, for example with `sudo mount -a`; if it is permanently gone, give the folder " +
                $"back with `weightswarm donate 0 {ShellText.Quote(path)}`");
        if (CheckMarker(donation) is { } fault) return (DonatedFolderState.Away, fault, null);
        if (volume.NotWritableReason is { } reason)
            return (DonatedFolderState.Away, CreateNotWritableFault(path, reason, volume.IsReadOnly), null);
        DonatedFolderInUseCheck.Respond(path);
        if (donation.Returning) return (DonatedFolderState.Returning, null, volume);
        return donation.Drain is { } drain
            ? (DonatedFolderState.Draining,
                new(DonatedFolderFaultCause.Failing, drain.Reason, FormatDrainRemedy(donation)), volume)
            : (DonatedFolderState.Present, null, volume);
    }

    internal static DonatedFolderFault CreateNotWritableFault(string path, string reason, bool isReadOnly)
    {
        var (description, quotedPath) = ($"{path} is not writable ({reason})", ShellText.Quote(path));
        var remedy = isReadOnly ? FileSystemIdentifier.FormatRemountHint(path)
            : $"make the daemon's user its owner: `sudo chown -R {Environment.UserName}: {quotedPath}`";
        // Inside the service's sandbox, any folder that it has not been granted appears read-only.
        if (ServiceSandbox.IsService)
            remedy =
                $"let the service write there: `sudo weightswarm service install --folder {quotedPath}`; or {remedy}";
        return new(
            isReadOnly ? DonatedFolderFaultCause.ReadOnly : DonatedFolderFaultCause.NotPermitted, description, remedy);
    }

    /// <summary>Returns null if the marker file identifies the expected donated folder, otherwise the fault.</summary>
    internal DonatedFolderFault? CheckMarker(Donation donation)
    {
        var path = DonatedFolderMarkerFile.GetPath(donation.Path);
        string FormatTakeOverHint() =>
            $"if this is the right disk, {SuggestTakeOver(donation.QuotaBytes, donation.Path)}";
        try
        {
            var marker = DonatedFolderMarkerFile.Read(donation.Path);
            if (marker is null)
                return new(DonatedFolderFaultCause.Away,
                    $"{path} is missing: the volume of {donation.Path} is not mounted, or a different one is mounted " +
                    "there",
                    Directory.Exists(DonatedFolderStructure.GetModelsFolder(donation.Path))
                        ? $"mount the right one; {FormatTakeOverHint()}" : "mount the right one");
            return marker.Node == self.ToString() && marker.Donation == donation.Id ? null
                : new(DonatedFolderFaultCause.Away, $"{path} belongs to another donation (of node {marker.Node})",
                    $"mount the right volume at {donation.Path}");
        }
        catch (InvalidDataException e)
        {
            return new(DonatedFolderFaultCause.Away, e.Message,
                $"mount the right volume at {donation.Path}; {FormatTakeOverHint()}");
        }
    }

    private static string FormatDrainRemedy(Donation donation)
    {
        var path = ShellText.Quote(donation.Path);
        return $"replace the disk, and take the folder back with `weightswarm donate 0 {path}`; or, if the disk is " +
            $"healthy, run `weightswarm donate {donation.QuotaBytes} {path}`";
    }

    private static string SuggestTakeOver(long quotaBytes, string path) =>
        "adopt the folder and its models with `weightswarm donate " +
        $"{(quotaBytes % Megabyte == 0 ? $"{quotaBytes / Megabyte}MB" : $"{quotaBytes}B")} {ShellText.Quote(path)} " +
        "--take-over`";

    private static DonateResult? CheckUnmarked(long quotaBytes, string path)
    {
        if (DonatedFolderStructure.IsDonation(path))
            return RejectNotOurs(
                $"{path} holds donated models, but its marker is gone: {SuggestTakeOver(quotaBytes, path)}");
        foreach (var folder in DonatedFolderStructure.ListDataFolders(path))
            if (File.Exists(folder) || Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
                return RejectNotOurs(
                    $"{folder} already exists, and no marker identifies it as this node's: choose another folder, or " +
                    "move it away");
        return null;
    }

    private static (DonatedFolderState, DonatedFolderFault?, VolumeInfo?) CreateAwayResult(
        string description, string remedy) =>
        (DonatedFolderState.Away, new(DonatedFolderFaultCause.Away, description, remedy), null);

    private static DonateResult RejectOverlap(string message) => DonateResult.Reject(DonateOutcome.Overlaps, message);

    private static DonateResult RejectNotOurs(string message) => DonateResult.Reject(DonateOutcome.NotOurs, message);

    private static DonateResult RejectNotAFolder(string path) =>
        DonateResult.Reject(DonateOutcome.BadPath, $"{path} is not a folder: choose another path");
}
