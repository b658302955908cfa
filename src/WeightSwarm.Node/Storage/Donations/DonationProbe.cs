using System.Collections.Concurrent;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>
/// The result of checking whether a donated folder is usable. The volume is null if the folder is unavailable.
/// <c>Generation</c> is the rollback detection counter in its marker file.
/// </summary>
internal sealed record DonationProbeResult(
    DonationState State, DonationFault? Fault, VolumeInfo? Volume, long Generation = 0);

/// <summary>Checks whether a donated folder can be used right now and, if not, why. Thread-safe.</summary>
internal sealed class DonationProbe(NodeId self, IVolumeInspector volumes)
{
    private readonly ConcurrentDictionary<Guid, DonationProbeResult> _last = [];
    private readonly DeletedFolderDetector _deletions = new();

    /// <summary>Returns a folder's volume; null if the folder is missing or the volume does not respond.</summary>
    public VolumeInfo? GetVolume(string folder) => Query(folder, () => volumes.GetVolume(folder));

    public DonationProbeResult Examine(Donation donation) => _last[donation.Id] =
        Query(donation.Path, () => Probe(donation)) ?? Away(DonationFault.NotResponding(donation.Path));

    /// <summary>Returns the id in a folder's marker file; null unless it is readable and names this node.</summary>
    public Guid? ReadOwnId(string folder) => ReadOwnMarker(folder)?.Donation;

    public DonationMarkerFile? ReadOwnMarker(string folder) =>
        Query(folder, () => DonationMarkerFile.TryRead(folder)) is { } marker
        && marker.Node == self.ToString() ? marker : null;

    private static T? Query<T>(string folder, Func<T?> query)
        where T : class => Disk.Of(folder).RunOr(null, query, Disk.ProbeSeconds);

    private DonationProbeResult Probe(Donation donation)
    {
        try
        {
            return ProbeMarker(donation);
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            // A lack of file descriptors says nothing about the disk.
            return Disk.Classify(e) == DiskError.TooManyOpenFiles && _last.TryGetValue(donation.Id, out var last)
                ? last : Away(DonationFault.FromMarkerError(donation, e));
        }
    }

    private DonationProbeResult ProbeMarker(Donation donation)
    {
        var path = donation.Path;
        if (DonationMarkerFile.Read(path) is not { } marker)
        {
            if (DiskFiles.FolderExists(path)) return Away(DonationFault.NoMarker(donation));
            return Away(DonationFault.Missing(donation) with { IsDeleted = _deletions.IsDeleted(donation) });
        }
        if (marker.Node != self.ToString() || marker.Donation != donation.Id)
            return Away(DonationFault.OtherDisk(donation, marker, isOwn: marker.Node == self.ToString()));
        if (volumes.GetVolume(path) is not { } volume) return Away(DonationFault.Missing(donation));
        DonationInUseCheck.Respond(path);
        _deletions.OnPresent(donation);

        var fault = volume.NotWritableReason is { } reason
            ? DonationFault.NotWritable(path, reason, volume.IsReadOnly) : null;
        if (volume.IsSandboxed) fault = DonationFault.Sandboxed(path);
        if (donation.Returning) return new(DonationState.Returning, fault, volume, marker.Generation);
        if (donation.Drain is not null) fault = DonationFault.Failing(donation);
        // File systems switch to read-only after disk errors, so such a disk is treated as failing for that time.
        var isFailing = fault?.Cause is DonationFaultCause.Failing or DonationFaultCause.ReadOnly;
        return new(
            isFailing ? DonationState.Draining : DonationState.Present, fault, volume, marker.Generation);
    }

    private static DonationProbeResult Away(DonationFault fault) =>
        new(DonationState.Away, fault, Volume: null);
}
