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
    /// Chooses a job's donated folder, preferring the one it used before (<paramref name="earlier"/>).
    /// </summary>
    /// <exception cref="CommandException">No donated folder has enough free space.</exception>
    public Donation Choose(StoredDownloadJob wanted, IReadOnlyList<HuggingFaceFile> files, Guid? earlier)
    {
        var present = ledger.GetStatus().Where(d => d is { State: DonatedFolderState.Present, IsWritable: true })
            .ToList();
        // A download that has already started stays in its donated folder.
        if (present.Find(d => d.Donation.Id == earlier
            || Directory.Exists(wanted.GetDownloadFolder(d.Donation.Path).Path)) is { } started)
            return started.Donation;
        var (best, _) = present.Select(d => (Status: d, MissingBytes: wanted.Bytes - CountHeldBytes(files, d.Donation)))
            .Where(d => d.MissingBytes <= GetUsableBytes(d.Status))
            .OrderBy(d => d.MissingBytes > d.Status.AvailableBytes).ThenBy(d => d.MissingBytes)
            .ThenByDescending(d => d.Status.AvailableBytes)
            .FirstOrDefault();
        if (best is not null) return best.Donation;
        var maxFreeBytes = present.Select(GetUsableBytes).DefaultIfEmpty(0).Max();
        throw new CommandException(
            CommandExitCode.NoSpace, "no-room",
            $"{wanted.Model} needs {ByteSize.Format(wanted.Bytes)}, but " + (present.Count == 0
                ? "this node has no donated folder to store it in"
                : $"no donated folder on this node has more than {ByteSize.Format((ulong)maxFreeBytes)} free")
                + ": donate more with `weightswarm donate SIZE`"
                + (wanted.IsTorrent ? "" : ", or download only some files with --files"));
    }

    /// <summary>Returns a donated folder's free bytes, plus the bytes of cached data that can be evicted.</summary>
    private long GetUsableBytes(DonatedFolderStatus status) =>
        status.AvailableBytes + ledger.Cache.GetBytes(status.Donation.Id);

    /// <summary>Returns the size of the files that the donated folder already has as part of other models.</summary>
    private long CountHeldBytes(IReadOnlyList<HuggingFaceFile> files, Donation donation)
    {
        var held = identical.GetHeldFiles(donation.Id);
        return files.Where(file => held.Contains(file.Sha256)).Sum(file => file.Bytes);
    }
}
