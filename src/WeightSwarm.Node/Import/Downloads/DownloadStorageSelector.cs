using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Platform.Runtime;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Dedup;

namespace WeightSwarm.Node.Import.Downloads;

/// <summary>Chooses the donated folder that a model is downloaded to.</summary>
internal sealed class DownloadStorageSelector(DonationLedger ledger, IdenticalFileFinder identical)
{
    /// <summary>
    /// Chooses the donated folder for a download job, preferring the one that the job used before
    /// (<paramref name="earlier"/>).
    /// </summary>
    /// <exception cref="ControlException">No donation has enough free space.</exception>
    public Donation Choose(StoredDownloadJob wanted, IReadOnlyList<HuggingFaceFile> files, Guid? earlier)
    {
        var present = ledger.GetStatus().Where(d => d is { State: DonatedFolderState.Present, IsWritable: true })
            .ToList();
        // A download that has already started stays in its donation.
        if (present.Find(d => d.Donation.Id == earlier
            || Directory.Exists(wanted.GetDownloadFolder(d.Donation.Path).Path)) is { } started)
            return started.Donation;
        var (best, _) = present.Select(d => (Status: d, ToCome: wanted.Bytes - CountHeldBytes(files, d.Donation)))
            .Where(d => d.ToCome <= GetRoom(d.Status))
            .OrderBy(d => d.ToCome > d.Status.AvailableBytes).ThenBy(d => d.ToCome)
            .ThenByDescending(d => d.Status.AvailableBytes)
            .FirstOrDefault();
        if (best is not null) return best.Donation;
        var maxFreeBytes = present.Select(GetRoom).DefaultIfEmpty(0).Max();
        throw new ControlException(
            CommandExitCode.NoSpace, "no-room",
            $"{wanted.Model} needs {ByteSize.Format(wanted.Bytes)}, but " + (present.Count == 0
                ? "this node has no donation to store it in"
                : $"no donation on this node has more than {ByteSize.Format((ulong)maxFreeBytes)} free")
                + ": donate more with `weightswarm donate SIZE`"
                + (wanted.IsTorrent ? "" : ", or download only some files with --files"));
    }

    /// <summary>Returns a donated folder's free bytes, plus the bytes of cached data that can be evicted.</summary>
    private long GetRoom(DonatedFolderStatus status) =>
        status.AvailableBytes + ledger.Cache.GetBytes(status.Donation.Id);

    /// <summary>
    /// Returns how many bytes of <paramref name="files"/> the donated folder already has, as identical files of other
    /// models.
    /// </summary>
    private long CountHeldBytes(IReadOnlyList<HuggingFaceFile> files, Donation donation)
    {
        var held = identical.GetHeldFiles(donation.Id);
        return files.Where(file => held.Contains(file.Sha256)).Sum(file => file.Bytes);
    }
}
