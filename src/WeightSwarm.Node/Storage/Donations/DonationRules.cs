using System.Collections.Immutable;
using WeightSwarm.Core.Common.Identity;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// What a folder must be to become a donation. Looks only; null means that nothing speaks against it.
/// </summary>
internal sealed class DonationRules(NodeId self, string stateFolder, IVolumes volumes)
{
    /// <summary>The one folder inside the state folder that may be donated, and the default.</summary>
    internal string DefaultPath { get; } = Path.Combine(DonationPaths.Resolve(stateFolder), "donation");

    private const long Megabyte = 1_000_000;

    // A disk that sleeps takes ten seconds to wake.
    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(12);

    private readonly string _state = DonationPaths.Resolve(stateFolder);
    private readonly PatientLook _look = new(_patience);

    private sealed record Examined((DonationState State, DonationFault? Fault, VolumeFacts? Volume) Found);

    /// <summary>Against nesting, in other donations and in the daemon's own files.</summary>
    internal DonateResult? CheckOverlap(string path, ImmutableArray<Donation> others)
    {
        foreach (var other in others)
        {
            if (DonationPaths.IsWithin(path, other.Path))
                return Overlap($"{path} lies inside the donation {other.Path}: change that one's size instead");
            if (DonationPaths.IsWithin(other.Path, path))
                return Overlap($"{path} contains the donation {other.Path}: donations may not nest; choose a " +
                    "folder beside it");
        }
        if (DonationPaths.IsWithin(_state, path))
            return Overlap($"{path} contains the daemon's state folder {_state}: donate a folder inside it, such " +
                $"as {path}/weightswarm");
        if (DonationPaths.IsWithin(path, _state) && !DonationPaths.IsWithin(path, DefaultPath))
            return Overlap($"{path} lies among the daemon's own files in {_state}: donate {DefaultPath}, or a " +
                "folder elsewhere");
        return null;
    }

    /// <summary>Against a quota that the volume can never hold, with what else is donated on it.</summary>
    internal DonateResult? CheckSize(long quotaBytes, string path, VolumeFacts volume, ImmutableArray<Donation> others)
    {
        var elsewhere = others.Where(o => VolumeOf(o.Path)?.Device == volume.Device).Sum(o => o.QuotaBytes);
        var most = Math.Max(0, volume.TotalBytes - volume.ReserveBytes - elsewhere);
        if (quotaBytes <= most) return null;
        var beside = elsewhere == 0 ? "" : $" and {ByteSize.Format(elsewhere)} of it are donated already";
        return DonateResult.Refused(
            DonateOutcome.TooLargeForVolume,
            $"{ByteSize.Format(quotaBytes)} do not fit on the volume of {path}: it has " +
            $"{ByteSize.Format(volume.TotalBytes)}, of which {ByteSize.Format(volume.ReserveBytes)} stay free" +
            $"{beside}. Donate at most {ByteSize.Format(most)} ({most} bytes)");
    }

    /// <summary>How models lie in a folder that carries a marker.</summary>
    /// <exception cref="InvalidDataException">The marker cannot be read.</exception>
    internal FileForm FormOf(string path)
    {
        if (DonationMarker.Read(path) is { CutFiles: true }) return FileForm.Cut;
        try
        {
            return volumes.KeepsHoles(path) ? FileForm.Whole : FileForm.Swollen;
        }
        catch (IOException e) when (DiskFaults.IsNoSpace(e))
        {
            // Nothing can be taken now, whatever its form is.
            return FileForm.Whole;
        }
    }

    /// <summary>Why a donation takes nothing new that was made before files were cut, with the remedy.</summary>
    internal static DonationFault WhySwollen(string path) => new(
        DonationCause.Unsuited,
        $"the file system of {path} (exFAT, FAT or alike) gives every file all of its length at once, so it takes " +
        "nothing new as it is",
        $"give it back with `weightswarm donate 0 {ShellText.Word(path)}`, and donate it again once other nodes " +
        "have taken its models");

    /// <summary>Against folders that are another node's, or hold somebody's files where ours would lie.</summary>
    internal DonateResult? CheckContents(
        long quotaBytes, string path, ImmutableArray<Donation> others, out Guid? ownId)
    {
        ownId = null;
        if (!Directory.Exists(path)) return Path.Exists(path) ? NotAFolder(path) : null;
        DonationMarker? marker;
        try
        {
            marker = DonationMarker.Read(path);
        }
        catch (InvalidDataException e)
        {
            return NotOurs($"{e.Message}. If no other node uses {path}, {SuggestTakeOver(quotaBytes, path)}");
        }
        if (marker is null) return CheckUnmarked(quotaBytes, path);
        if (marker.Node != self.ToString())
            return NotOurs(
                $"{path} is donated to the node {marker.Node} and not to this one ({self}), and may hold the last " +
                $"copy of a model. If that node is gone, {SuggestTakeOver(quotaBytes, path)}");
        if (others.FirstOrDefault(o => o.Id == marker.Donation) is { } same)
            return Overlap($"{path} is the donation {same.Path} under another name, or a copy of it: change that " +
                "one's size instead");
        ownId = marker.Donation;
        return null;
    }

    /// <summary>Rejects a take-over that would mix up two disks, or release any of the contents.</summary>
    internal DonateResult? CheckTakeOver(long quotaBytes, TakeOverCandidate folder, ImmutableArray<Donation> all)
    {
        var (path, others) = (folder.Path, all.RemoveAll(donation => donation.Path == folder.Path));
        if ((CheckOverlap(path, others) ?? folder.Refusal) is { } refusal) return refusal;
        if (volumes.Of(path) is not { } volume) return NotAFolder(path);
        if (others.FirstOrDefault(other => other.Id == folder.Marker?.Donation) is { } same)
            return Overlap($"{path} is this node's donation {same.Path}, or a copy of it: mount it at that path");
        if (folder.Marker is { } marker && all.Any(known => known.Path == path && known.Id != marker.Donation))
            return Overlap($"this node expects another donated disk at {path}: mount this one at a different path");
        // Rounded up, with at least a megabyte to spare for recovery metadata.
        var enough = (folder.UsedBytes / Megabyte + 2) * Megabyte;
        if (quotaBytes < folder.UsedBytes)
            return DonateResult.Refused(
                DonateOutcome.SmallerThanContents,
                $"{path} holds {ByteSize.Format(folder.UsedBytes)}, more than {ByteSize.Format(quotaBytes)}. Nothing " +
                $"was changed: {SuggestTakeOver(enough, path)}, and lower the size afterwards if you need to");
        return quotaBytes <= enough ? null : CheckSize(quotaBytes, path, volume, others);
    }

    /// <summary>The volume of a folder; null when the folder is not there, or its volume does not answer.</summary>
    internal VolumeFacts? VolumeOf(string folder) => _look.Ask(folder, () => volumes.Of(folder));

    /// <summary>Whether the donation can be used now; away says why, with the remedy.</summary>
    internal (DonationState State, DonationFault? Fault, VolumeFacts? Volume) Examine(Donation donation) =>
        _look.Ask(donation.Path, () => new Examined(Look(donation)))?.Found ?? Away(
            $"the volume of {donation.Path} does not answer",
            "look whether its disk or its server is well; it is served again when it answers");

    private (DonationState State, DonationFault? Fault, VolumeFacts? Volume) Look(Donation donation)
    {
        var path = donation.Path;
        if (volumes.Of(path) is not { } volume)
            return Away(
                $"the folder {path} is not there",
                "mount its volume, such as with `sudo mount -a`; if that is gone for good, give the folder back with " +
                $"`weightswarm donate 0 {ShellText.Word(path)}`");
        if (WhyNotMarked(donation) is { } why) return (DonationState.Away, why, null);
        if (volume.WhyNotWritable is { } reason)
            return (DonationState.Away, NotWritable(path, reason, volume.IsReadOnly), null);
        UsageProbe.Answer(path);
        if (donation.Returning) return (DonationState.Returning, null, volume);
        return donation.Drain is { } drain
            ? (DonationState.Draining, new(DonationCause.Failing, drain.Reason, Remedy(donation)), volume)
            : (DonationState.Present, null, volume);
    }

    internal static DonationFault NotWritable(string path, string reason, bool isReadOnly)
    {
        var (what, word) = ($"{path} cannot be written ({reason})", ShellText.Word(path));
        var remedy = isReadOnly ? FileSystems.HowToWrite(path)
            : $"give it to the user that the daemon runs as: `sudo chown -R {Environment.UserName}: {word}`";
        // Its sandbox shows the service as read-only what it was not given.
        if (ServiceSandbox.IsService)
            remedy = $"let the service write there: `sudo weightswarm service install --folder {word}`; or {remedy}";
        return new(isReadOnly ? DonationCause.ReadOnly : DonationCause.NotPermitted, what, remedy);
    }

    /// <summary>Null when the folder carries the donation's own marker.</summary>
    internal DonationFault? WhyNotMarked(Donation donation)
    {
        var path = DonationMarker.PathIn(donation.Path);
        string TakeOver() => $"if this is the right disk, {SuggestTakeOver(donation.QuotaBytes, donation.Path)}";
        try
        {
            var marker = DonationMarker.Read(donation.Path);
            if (marker is null)
                return new(DonationCause.Away,
                    $"{path} is missing: the volume of {donation.Path} is not mounted, or another one is in its place",
                    Directory.Exists(DonationFolder.Models(donation.Path))
                        ? $"mount the right one; {TakeOver()}" : "mount the right one");
            return marker.Node == self.ToString() && marker.Donation == donation.Id ? null
                : new(DonationCause.Away, $"{path} belongs to another donation (of node {marker.Node})",
                    $"mount the right volume at {donation.Path}");
        }
        catch (InvalidDataException e)
        {
            return new(DonationCause.Away, e.Message,
                $"mount the right volume at {donation.Path}; {TakeOver()}");
        }
    }

    private static string Remedy(Donation donation)
    {
        var path = ShellText.Word(donation.Path);
        return $"replace the disk, and give the folder back with `weightswarm donate 0 {path}`; or, if the disk is " +
            $"sound, `weightswarm donate {donation.QuotaBytes} {path}`";
    }

    private static string SuggestTakeOver(long quotaBytes, string path) =>
        "adopt the folder and its models with `weightswarm donate " +
        $"{(quotaBytes % Megabyte == 0 ? $"{quotaBytes / Megabyte}MB" : $"{quotaBytes}B")} {ShellText.Word(path)} " +
        "--take-over`";

    private static DonateResult? CheckUnmarked(long quotaBytes, string path)
    {
        if (DonationFolder.IsDonation(path))
            return NotOurs($"{path} holds donated models, but its marker is gone: {SuggestTakeOver(quotaBytes, path)}");
        foreach (var folder in DonationFolder.ListDataFolders(path))
            if (File.Exists(folder) || Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
                return NotOurs(
                    $"{folder} is there and no marker says that it is this node's: choose a folder without it, or " +
                    "move it away");
        return null;
    }

    private static (DonationState, DonationFault?, VolumeFacts?) Away(string what, string remedy) =>
        (DonationState.Away, new(DonationCause.Away, what, remedy), null);

    private static DonateResult Overlap(string message) => DonateResult.Refused(DonateOutcome.Overlaps, message);

    private static DonateResult NotOurs(string message) => DonateResult.Refused(DonateOutcome.NotOurs, message);

    private static DonateResult NotAFolder(string path) =>
        DonateResult.Refused(DonateOutcome.BadPath, $"{path} is not a folder: choose another path");
}
