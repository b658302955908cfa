using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>
/// Writes metadata files next to a stored model, so that it can be recovered from that disk alone. Respects the donated
/// folder's quota and the disk's free-space reserve.
/// </summary>
internal sealed class RecoveryMetadataWriter(NodeStore store, DonationLedger ledger)
{
    private const long MinBlockBytes = 4096;
    // The .torrents of a terabyte take about 50 MB, and are checked at every start and daily. So large ones are hashed
    // in only one pass of seven, at random, and otherwise compared by size.
    private const int AlwaysHashedBytes = 64 << 10, PassesPerHash = 7;
    private const UnixFileMode Mode0640 = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead;

    private readonly ConcurrentDictionary<Guid, long> _catalogueBacklog = [];

    /// <summary>
    /// Atomically rewrites each metadata file that is out of date. Does nothing if the model's folder is gone.
    /// </summary>
    /// <returns>The bytes needed by the files that did not fit; 0 if all were written.</returns>
    /// <exception cref="IOException">The donated folder is unavailable, or its disk fails.</exception>
    /// <exception cref="UnauthorizedAccessException">The folder is not writable.</exception>
    public long Write(ModelContent content, Guid donation, string saveFolder, SignedCatalogueEntry? signed)
    {
        if (ledger.GetStatus(donation) is not { State: not DonationState.Away } status)
            throw new IOException("the model's donated folder is unavailable");
        if (DiskFiles.ReadMetadata(saveFolder) is not { Kind: FileKind.Folder } parent) return 0;
        var folder = DonationStructure.GetMetadataFolder(saveFolder, content.Metainfo.Name);
        // A small folder takes one block, which is 128 KiB or more on exFAT.
        var blockBytes = Math.Max(MinBlockBytes, parent.AllocatedBytes);
        var hasFolder = TryPrepareFolder(donation, folder, blockBytes);
        var missingBytes = hasFolder ? 0 : blockBytes;
        RecoveryMetadataImporter.ImportAttachments(store.Content, content.Entry, saveFolder);
        var files = RecoveryMetadataFiles.Render(
            content, ModelDiskLayout.Open(content, ledger.UsesSliceFiles(donation), saveFolder),
            ReadTorrentUnlessCurrent(content, saveFolder),
            content.Entry.ProofHash is { } proof ? store.Content.Read(proof).Bytes : null, signed);
        foreach (var (name, bytes) in files.Concat(ReadOutdatedAttachments(content.Entry, folder)))
        {
            var path = Path.Combine(folder, name);
            var needed = RoundUp(bytes.Length, blockBytes);
            if (bytes.Length == 0) Delete(donation, path);
            else if (!hasFolder || !TryWriteFile(donation, path, bytes, needed)) missingBytes += needed;
        }
        return missingBytes + (hasFolder && TryWriteReadme(status.Donation, blockBytes) ? 0 : blockBytes);
    }

    /// <summary>Replaces a folder's catalogue file. Returns false if it does not fit.</summary>
    /// <exception cref="IOException">The folder is unavailable, or its disk fails.</exception>
    public bool TryWriteCatalogue(Donation donation, byte[] bytes)
    {
        var marker = DiskFiles.ReadMetadata(DonationMarkerFile.GetPath(donation.Path))
            ?? throw new IOException("the donated folder is unavailable");
        var needed = RoundUp(bytes.Length, Math.Max(MinBlockBytes, marker.AllocatedBytes));
        var isWritten = TryWriteFile(donation.Id, DonationStructure.GetCataloguePath(donation.Path), bytes, needed);
        _catalogueBacklog[donation.Id] = isWritten ? 0 : needed;
        return isWritten;
    }

    /// <summary>Returns the bytes that a folder's catalogue file needs if it did not fit, or else 0.</summary>
    public long GetCatalogueBacklog(Guid donation) => _catalogueBacklog.GetValueOrDefault(donation);

    private static long RoundUp(long bytes, long blockBytes) => (bytes + blockBytes - 1) / blockBytes * blockBytes;

    private bool TryWriteReadme(Donation donation, long blockBytes) =>
        // Without the marker, this is an empty mount point.
        !DiskFiles.FileExists(DonationMarkerFile.GetPath(donation.Path)) || TryWriteFile(
            donation.Id, DonationStructure.GetReadmePath(donation.Path),
            Encoding.UTF8.GetBytes(RecoveryInstructions.Donation), blockBytes);

    private byte[]? ReadTorrentUnlessCurrent(ModelContent content, string saveFolder)
    {
        var entry = content.Entry;
        var path = Path.Combine(
            DonationStructure.GetMetadataFolder(saveFolder, content.Metainfo.Name), RecoveryMetadataFiles.Torrent);
        return ReadUnlessCurrent(path, entry.MetainfoBytes, entry.MetainfoHash);
    }

    private IEnumerable<(string Name, byte[] Bytes)> ReadOutdatedAttachments(CatalogueEntry entry, string folder)
    {
        foreach (var hash in store.Content.Attachments.ListStored(entry))
        {
            var name = CommitAttachment.GetFileName(hash);
            if (ReadUnlessCurrent(Path.Combine(folder, name), store.Content.GetSize(hash) ?? 0, hash) is { } bytes)
                yield return (name, bytes);
        }
        foreach (var commit in entry.Attachments)
            if (store.Content.Attachments.ReadManifest(entry, commit) is { } manifest)
                yield return RecoveryMetadataFiles.RenderChecksums(commit, manifest);
    }

    private byte[]? ReadUnlessCurrent(string path, long bytes, Hash256 hash)
    {
        var isCurrent = bytes > AlwaysHashedBytes && Random.Shared.Next(PassesPerHash) != 0
            ? DiskFiles.ReadMetadata(path) is { Kind: FileKind.File } file && file.Bytes == bytes
            : DiskFiles.HasHash(path, bytes, hash);
        return isCurrent ? null : store.Content.Read(hash).Bytes;
    }

    private bool TryPrepareFolder(Guid donation, string folder, long blockBytes)
    {
        if (DiskFiles.ReadMetadata(folder) is { } existing)
        {
            if (existing.Kind != FileKind.Folder) throw new IOException($"{folder} is not a folder");
            foreach (var left in DiskFiles.ListFiles(folder, ".*" + AtomicFile.TemporarySuffix)) Delete(donation, left);
            return true;
        }
        using var reservation = ledger.TryReserveMetadata(donation, blockBytes);
        if (reservation is null) return false;
        // Parents are never created: the volume may have been unmounted since the check.
        DiskFiles.CreateSubfolder(folder);
        DiskFiles.FlushFolder(Path.GetDirectoryName(folder)!);
        ledger.AddUsed(donation, Measure(folder), folder);
        return true;
    }

    private bool TryWriteFile(Guid donation, string path, byte[] bytes, long neededBytes)
    {
        if (DiskFiles.HasContent(path, bytes)) return true;
        var before = Measure(path);
        using var reservation = ledger.TryReserveMetadata(donation, Math.Max(0, neededBytes - before));
        if (reservation is null) return false;
        var namesNetwork = Path.GetFileName(path) is RecoveryMetadataFiles.Envelope or RecoveryMetadataFiles.Network;
        DiskFiles.WriteAtomically(
            path, bytes, namesNetwork ? Mode0640 : Mode0640 | UnixFileMode.OtherRead, replace: true);
        ledger.AddUsed(donation, Measure(path) - before, path);
        return true;
    }

    private void Delete(Guid donation, string path)
    {
        if (DiskFiles.ReadMetadata(path) is not { } file) return;
        DiskFiles.DeleteFile(path);
        ledger.AddUsed(donation, -file.AllocatedBytes, path);
    }

    private static long Measure(string path) => DiskFiles.ReadMetadata(path)?.AllocatedBytes ?? 0;
}
