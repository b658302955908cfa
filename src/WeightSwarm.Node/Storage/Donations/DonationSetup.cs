using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Donations;

/// <summary>Creates and removes the marker file and subfolders of a donated folder.</summary>
internal static class DonationSetup
{
    /// <summary>Durably prepares a folder. Returns null on success, otherwise why it is not writable.</summary>
    public static string? Create(Donation donation, NodeId self, IVolumeInspector volumes)
    {
        try
        {
            DiskFiles.CreateFolder(donation.Path);
            var existing = DonationMarkerFile.Read(donation.Path);
            // This node's own folder is served even if it is read-only.
            if (volumes.GetVolume(donation.Path) is { NotWritableReason: { } reason })
                return existing is null ? reason : null;
            var isCut = existing?.CutFiles ?? !volumes.SupportsSparseFiles(donation.Path);
            var marker = DonationMarkerFile.Create(self, donation.Id);
            (marker with { CutFiles = isCut, QuotaBytes = donation.QuotaBytes }).Write(donation.Path);
            DiskFiles.CreateFolder(DonationStructure.GetModelsFolder(donation.Path));
            DiskFiles.CreateFolder(DonationStructure.GetTrashFolder(donation.Path));
            DiskFiles.FlushFolder(donation.Path);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return e.Message;
        }
    }

    /// <summary>
    /// Deletes <c>quarantine/</c>, and <c>models/</c> and <c>trash/</c> if they are empty. If no models remain, also
    /// deletes the marker file, the catalogue and the README.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="UnauthorizedAccessException">A subfolder belongs to another user.</exception>
    public static void Remove(string path)
    {
        var (models, quarantine) =
            (DonationStructure.GetModelsFolder(path), DonationStructure.GetQuarantineFolder(path));
        ScratchFiles.DeleteFolder(quarantine);
        DiskFiles.DeleteIfEmpty(models);
        DiskFiles.DeleteIfEmpty(DonationStructure.GetTrashFolder(path));
        // Keep the marker so that this node can donate the remaining files again without a take-over.
        if (DiskFiles.FolderExists(models)) return;
        ScratchFiles.Delete(DonationStructure.GetReadmePath(path));
        ScratchFiles.Delete(DonationStructure.GetCataloguePath(path));
        ScratchFiles.Delete(DonationMarkerFile.GetPath(path));
    }
}
