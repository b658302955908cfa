using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Platform.Linux;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Node.Storage.Replicas.Holdings;
using WeightSwarm.Node.Storage.Replicas.InPlace;

namespace WeightSwarm.Node.Storage.Replicas;

/// <summary>
/// Copies slices from a second folder of a model into the folder that the model is served from. A disk inherited from
/// another node may have further slices, possibly the last copies. They are copied within the quota, then verified and
/// recorded by a scan. The source folder is only read.
/// </summary>
internal sealed class SliceImporter(
    NodeStore store, DonationLedger ledger, ReplicaWorkQueue queue, ReplicaTable table, ReplicaWarnings warnings,
    UnrecordedSliceScanner strays)
{
    private const long Never = long.MaxValue;

    private readonly Lock _writing = new();
    private bool _isCopying;

    /// <summary>Starts copying from a model's next additional folder, if due and no import is running.</summary>
    public void Update(LocalReplica replica, CancellationToken stopping)
    {
        if (_isCopying || replica.Imports.Count == 0 || replica.IsScanningForStrays || replica.IsBusy) return;
        foreach (var (source, neededBytes) in replica.Imports)
        {
            if (neededBytes == Never
                || ledger.GetStatus(replica.Donation!.Value) is not { State: DonatedFolderState.Present } status
                || status.AvailableBytes < neededBytes || store.Unshared.List().Contains(replica.Entry.ModelId))
                continue;
            store.Models.Marks.Set(replica.LocalKey, ModelFolderFlag.Scan);
            _isCopying = replica.NeedsScan = replica.IsScanningForStrays = true;
            queue.RunInBackground(() => Task.Run<ReplicaWorkQueue.Work?>(
                () => new ReplicaWorkQueue.Imported(
                    replica, source, Copy(replica, source, status.Donation, stopping))));
            return;
        }
    }

    public async Task OnImportedAsync(ReplicaWorkQueue.Imported imported, CancellationToken stopping)
    {
        var replica = imported.Replica;
        _isCopying = replica.IsScanningForStrays = false;
        replica.Imports[imported.Source] = imported.NeededBytes;
        replica.Unscanned = SliceSet.All(replica.Entry.Slices);
        if (table.IsCurrent(replica)) strays.StartScan(replica, stopping);
        await ledger.RecountAsync(replica.Donation!.Value, stopping);
    }

    /// <summary>Waits for any write in progress; after that, unloaded models' folders are not written to.</summary>
    public void WaitForWrite() => _writing.EnterScope().Dispose();

    /// <summary>Copies the missing slices, and returns the free bytes needed before a retry is worthwhile.</summary>
    private long Copy(LocalReplica replica, SliceImportSourceFolder source, Donation target, CancellationToken stopping)
    {
        var (entry, subject) = (replica.Entry, new ReplicaWarnings.ModelFilesSubject(source.Folder));
        var problem = $"{entry.Model}: parts in {source.Folder} are not shared, because they cannot be copied to the "
            + $"rest of the model in {target.Path}";
        try
        {
            var neededBytes = CopySlices(replica, source, stopping);
            if (neededBytes == Never) warnings.Clear(subject);
            else
                warnings.Set(subject, $"{problem}: that donation is full",
                    $"Enlarge it with `weightswarm donate SIZE {ShellText.Quote(target.Path)}`", entry.ModelId);
            return neededBytes;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            warnings.Set(
                subject, $"{problem}: {e.Message}", "Check both disks, then restart the daemon", entry.ModelId);
            return Never;
        }
    }

    private long CopySlices(LocalReplica replica, SliceImportSourceFolder source, CancellationToken stopping)
    {
        var (entry, metainfo) = (replica.Entry, replica.Content.Metainfo);
        var folder = new PieceSourceFolder(
            Path.Combine(source.Folder, metainfo.Name),
            ModelDiskLayout.Open(replica.Content, ledger.UsesSliceFiles(source.Donation), source.Folder));
        var buffer = new byte[metainfo.PieceLength];
        foreach (var slice in Enumerable.Range(0, entry.Slices).Where(slice => replica[slice] == SliceState.Missing))
        {
            var (first, count) = entry.GetPieceRange(slice);
            var pieces = Enumerable.Range(first, count).ToList();
            if (!pieces.TrueForAll(TryRead)) continue;
            using var reservation = ledger.TryReserve(replica.Donation!.Value, entry.GetSliceBytes(slice));
            if (reservation is null) return entry.GetSliceBytes(slice);
            foreach (var piece in pieces.TakeWhile(TryRead)) Write(replica, piece, GetBytes(piece));
            reservation.Complete();
        }
        return Never;

        Span<byte> GetBytes(int piece) => buffer.AsSpan(0, (int)metainfo.GetPieceBytes(piece));

        bool TryRead(int piece) =>
            !stopping.IsCancellationRequested && table.IsCurrent(replica)
            && folder.TryRead(metainfo, piece, GetBytes(piece));
    }

    // The bytes are verified, so writing them harms neither a concurrent fetch nor a model that shares the file.
    private void Write(LocalReplica replica, int piece, ReadOnlySpan<byte> bytes)
    {
        var file = replica.DiskFiles.GetFile(piece);
        var path = Path.Combine(replica.ToHeldModel().Root, file.Path);
        lock (_writing)
        {
            if (!table.IsCurrent(replica) || !Directory.Exists(replica.SaveFolder)) return;
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            FileWriteProtection.TryClear(path);
            using var handle = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            if (RandomAccess.GetLength(handle) < file.Bytes) RandomAccess.SetLength(handle, file.Bytes);
            RandomAccess.Write(handle, bytes, (piece - file.FirstPiece) * replica.Entry.PieceLength);
        }
    }
}
