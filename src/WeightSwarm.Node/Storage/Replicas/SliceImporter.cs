using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Copies slices from a second folder of a model into the served one. A model is served from one folder, but a disk
/// that was taken over may have other slices of it, possibly the last copies. They are copied within the quota, then
/// verified and adopted by a scan. The source folder is only read.
/// </summary>
internal sealed class SliceImporter(
    NodeStore store, DonationLedger ledger, FetchQueue queue, CustodyTable table, CustodyWarnings warnings,
    StrayReader strays)
{
    private const long Never = long.MaxValue;

    private readonly Lock _writing = new();
    private bool _isCopying;

    /// <summary>Starts the next import of a model, if one is due and no other is running.</summary>
    public void Update(ModelCustody custody, CancellationToken stopping)
    {
        if (_isCopying || custody.Imports.Count == 0 || custody.SeeksStrays || custody.IsBusy) return;
        foreach (var (source, neededBytes) in custody.Imports)
        {
            if (neededBytes == Never
                || ledger.Look(custody.Donation!.Value) is not { State: DonationState.Present } status
                || status.RoomBytes < neededBytes || store.Unshared.List().Contains(custody.Entry.ModelId)) continue;
            store.Models.Marks.Set(custody.LocalKey, FolderMark.Scan);
            _isCopying = custody.NeedsScan = custody.SeeksStrays = true;
            queue.Begin(() => Task.Run<FetchQueue.Work?>(
                () => new FetchQueue.Imported(custody, source, Copy(custody, source, status.Donation, stopping))));
            return;
        }
    }

    public async Task OnImportedAsync(FetchQueue.Imported imported, CancellationToken stopping)
    {
        var custody = imported.Custody;
        _isCopying = custody.SeeksStrays = false;
        custody.Imports[imported.Source] = imported.NeededBytes;
        custody.Unread = SliceSet.All(custody.Entry.Slices);
        if (table.Has(custody)) strays.Begin(custody, stopping);
        await ledger.RecountAsync(custody.Donation!.Value, stopping);
    }

    /// <summary>
    /// Waits for any write in progress, after which nothing is written to the folders of unloaded models.
    /// </summary>
    public void WaitForWrite() => _writing.EnterScope().Dispose();

    /// <summary>Copies the missing slices, and returns the free bytes needed before a retry is worthwhile.</summary>
    private long Copy(ModelCustody custody, ImportSource source, Donation target, CancellationToken stopping)
    {
        var (entry, about) = (custody.Entry, new CustodyWarnings.Files(source.Folder));
        var problem = $"{entry.Model}: parts in {source.Folder} are not shared, because they cannot be copied to the "
            + $"rest of the model in {target.Path}";
        try
        {
            var neededBytes = CopySlices(custody, source, stopping);
            if (neededBytes == Never) warnings.End(about);
            else
                warnings.Set(about, $"{problem}: that donation is full",
                    $"Enlarge it with `weightswarm donate SIZE {ShellText.Word(target.Path)}`", entry.ModelId);
            return neededBytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warnings.Set(about, $"{problem}: {e.Message}", "Check both disks, then restart the daemon", entry.ModelId);
            return Never;
        }
    }

    private long CopySlices(ModelCustody custody, ImportSource source, CancellationToken stopping)
    {
        var (entry, metainfo) = (custody.Entry, custody.Content.Metainfo);
        var folder = new PieceFolder(
            Path.Combine(source.Folder, metainfo.Name),
            DiskFiles.Open(custody.Content, ledger.CutsFiles(source.Donation), source.Folder));
        var buffer = new byte[metainfo.PieceLength];
        foreach (var slice in Enumerable.Range(0, entry.Slices).Where(slice => custody[slice] == SliceState.Missing))
        {
            var (first, count) = entry.PiecesOf(slice);
            var pieces = Enumerable.Range(first, count).ToList();
            if (!pieces.TrueForAll(TryRead)) continue;
            using var reservation = ledger.TryReserve(custody.Donation!.Value, entry.SliceBytes(slice));
            if (reservation is null) return entry.SliceBytes(slice);
            foreach (var piece in pieces.TakeWhile(TryRead)) Write(custody, piece, GetBytes(piece));
            reservation.Complete();
        }
        return Never;

        Span<byte> GetBytes(int piece) => buffer.AsSpan(0, (int)metainfo.PieceBytes(piece));

        bool TryRead(int piece) =>
            !stopping.IsCancellationRequested && table.Has(custody) && folder.TryRead(metainfo, piece, GetBytes(piece));
    }

    // The bytes are verified, so writing them harms neither a concurrent fetch nor a model that shares the file.
    private void Write(ModelCustody custody, int piece, ReadOnlySpan<byte> bytes)
    {
        var file = custody.DiskFiles.Of(piece);
        var path = Path.Combine(custody.OnDisk().Root, file.Path);
        lock (_writing)
        {
            if (!table.Has(custody) || !Directory.Exists(custody.SaveFolder)) return;
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            WriteProtection.TryLift(path);
            using var handle = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            if (RandomAccess.GetLength(handle) < file.Bytes) RandomAccess.SetLength(handle, file.Bytes);
            RandomAccess.Write(handle, bytes, (piece - file.FirstPiece) * custody.Entry.PieceLength);
        }
    }
}
