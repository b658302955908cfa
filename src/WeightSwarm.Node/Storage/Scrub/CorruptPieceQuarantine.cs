using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;

namespace WeightSwarm.Node.Storage.Scrub;

/// <summary>
/// Keeps corrupt bytes in their donated folder for later analysis. Uses at most 256 MiB or a tenth of the donated
/// space, whichever is less, and evicts the oldest first. Respects the user's quota and free-space reserve. A failure
/// is only logged, because the repair matters more.
/// </summary>
internal sealed partial class CorruptPieceQuarantine(
    DonationLedger ledger, TimeProvider time, ILogger<CorruptPieceQuarantine> log)
{
    private const long MaxBytes = 256L << 20;

    /// <summary>
    /// Copies the bad pieces' bytes to the quarantine folder. If a folder, link or device has taken the place of a
    /// model file, moves it there instead.
    /// </summary>
    public void Add(StoredModel model, IEnumerable<BadPiece> bad)
    {
        if (model.Donation is not { } id || ledger.GetStatus(id) is not { State: not DonationState.Away } status)
            return;
        var folder = DonationStructure.GetQuarantineFolder(status.Donation.Path);
        foreach (var piece in bad)
            try
            {
                status.Donation.Disk.Guard(() => Add(model, piece, status, folder), Disk.SlowSeconds);
            }
            catch (Exception e) when (Disk.IsError(e))
            {
                LogNotQuarantined(piece.Detail, e.Message);
            }
    }

    private void Add(StoredModel model, BadPiece bad, DonationStatus status, string folder)
    {
        var path = Path.Combine(model.Root, bad.Path);
        var stamp = time.GetUtcNow().ToUnixTimeMilliseconds();
        var kept = Path.Combine(folder, string.Create(
            CultureInfo.InvariantCulture, $"{stamp:D14}-{model.Key.Model.ToString()[..16]}-{bad.Piece:D7}"));
        DiskFiles.CreateFolder(folder);
        DiskFiles.CloseToOthers(folder);
        if (bad.Fault == PieceFault.NotAFile)
        {
            if (DiskFiles.Exists(path) || DiskFiles.ReadLink(path) is not null) DiskFiles.Rename(path, kept);
            return;
        }
        // Holes and missing or unreadable pieces have no bytes to keep.
        if (bad.Fault is not (PieceFault.HashMismatch or PieceFault.Truncated)) return;
        var offset = model.Folder.Locate(bad.Piece).Offset;
        var bytes = Math.Min(model.Content.Metainfo.GetPieceBytes(bad.Piece), DiskFiles.GetLength(path) - offset);
        var blocks = ReadBlocks(model, bad.Piece, bytes);
        // The engine pads a truncated file with zeros when it opens it.
        if (bytes <= 0 || !blocks.Any(block => block.Span.ContainsAnyExcept((byte)0))) return;
        if (!FreeSpace(folder, bytes, status)) throw new IOException("not enough space in the donated folder");
        using (var target = ScratchFiles.Create(kept))
            foreach (var block in blocks)
                target.Write(block.Span);
        ledger.AddUsed(status.Donation.Id, bytes);
    }

    private bool FreeSpace(string folder, long bytes, DonationStatus status)
    {
        var max = Math.Min(MaxBytes, status.Donation.QuotaBytes / 10);
        var kept = new Queue<string>(DiskFiles.ListFiles(folder).Order(StringComparer.Ordinal));
        var used = kept.Sum(DiskFiles.GetLength);
        while (used + bytes > max && kept.TryDequeue(out var oldest))
        {
            var freed = DiskFiles.GetLength(oldest);
            ScratchFiles.Delete(oldest);
            ledger.AddUsed(status.Donation.Id, -freed);
            used -= freed;
        }
        var now = ledger.GetStatus(status.Donation.Id) ?? status;
        return used + bytes <= max
            && now.UsedBytes + now.HistoryBytes + now.ReservedBytes + bytes <= now.Donation.QuotaBytes
            && now.VolumeFreeBytes - now.VolumeHistoryBytes - now.Donation.ReserveBytes >= bytes;
    }

    // All blocks share one buffer.
    private static IEnumerable<Memory<byte>> ReadBlocks(StoredModel model, int piece, long bytes)
    {
        var buffer = new byte[Math.Min(bytes, 1 << 20)];
        for (var offset = 0L; offset < bytes; offset += buffer.Length)
        {
            var block = buffer.AsMemory(0, (int)Math.Min(bytes - offset, buffer.Length));
            model.Folder.Read(piece, offset, block);
            yield return block;
        }
    }

    [LoggerMessage(2065, LogLevel.Warning, "Cannot quarantine a bad piece ({What}): {Problem}")]
    private partial void LogNotQuarantined(string what, string problem);
}
