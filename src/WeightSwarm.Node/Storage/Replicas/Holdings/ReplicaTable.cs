using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// A model folder that failed to load; its database rows are kept for a retry. <c>UnreadablePath</c> is a file that
/// this process may not read. With <c>Missing</c>, the folder's other files are loaded. If both are null, the whole
/// donated folder was unavailable.
/// </summary>
public sealed record UnavailableFolder(
    LocalModelKey Key, Guid Donation, string? UnreadablePath, MissingPoolFiles? Missing = null);

/// <summary>
/// The loaded models, by id. Only <see cref="LocalReplicaEventLoop"/> modifies the table. Any thread may read it, to
/// answer audits and status queries.
/// </summary>
internal sealed class ReplicaTable : IReadOnlyReplicaTable
{
    private long _bytesProved;

    internal ConcurrentDictionary<Hash256, LocalReplica> Models { get; } = new();

    /// <summary>For each model, its folders that failed to load.</summary>
    internal ConcurrentDictionary<Hash256, ImmutableArray<UnavailableFolder>> Unavailable { get; } = new();

    /// <summary>The models, loaded or not, that have changed since they were last synchronised. Loop only.</summary>
    internal HashSet<Hash256> Dirty { get; } = [];

    /// <summary>Reservations of stopped fetches whose data on disk has not been counted yet. Loop only.</summary>
    internal List<SpaceReservation> EndedReservations { get; } = [];

    public IEnumerable<IReadOnlyReplica> All => Models.Values;

    public int Count => Models.Count;

    public IEnumerable<UnavailableFolder> UnavailableFolders => Unavailable.Values.SelectMany(folders => folders);

    IReadOnlyReplica? IReadOnlyReplicaTable.Find(Hash256 model) => Models.GetValueOrDefault(model);

    IReadOnlyReplica? IReadOnlyReplicaTable.FindShared(CatalogueEntry entry) => FindShared(entry);

    IReadOnlyReplicaFolder? IReadOnlyReplicaTable.FindFolder(LocalModelKey key) => Find(key)?.Folder;

    internal void Add(LocalReplica replica)
    {
        (replica.Table, Models[replica.Entry.ModelId]) = (this, replica);
        replica.MarkDirty();
    }

    /// <summary>Removes a model whose files the engine has closed. Does nothing if it is not loaded.</summary>
    internal void Remove(LocalReplica replica)
    {
        if (!Models.TryRemove(KeyValuePair.Create(replica.Entry.ModelId, replica))) return;
        foreach (var slice in replica.Slices) replica.EndReservation(slice);
        replica.Origin?.Dispose();
        replica.MarkDirty();
        replica.Table = null;
    }

    internal (LocalReplica Replica, ReplicaFolder Folder)? Find(LocalModelKey key) =>
        Models.GetValueOrDefault(key.Model) is { } replica
            && replica.Folders.FirstOrDefault(folder => folder.Key == key) is { } found ? (replica, found) : null;

    /// <inheritdoc cref="DonationLedger.FindRecorded"/>
    internal RecordedFolder? FindRecorded(LocalModelKey key)
    {
        if (Find(key) is not var (replica, folder)) return null;
        var stored = replica.GetSlicesIn(folder, replica.Stored.Except(replica.Suspect));
        var uncertain = folder.Scan.Scanned is null ? SliceSet.All(replica.Entry.Slices)
            : replica.GetSlicesIn(folder, replica.Written).Union(replica.Moving).Union(folder.Partial)
                .Union(folder.Duplicates).Union(folder.Scan.Incomplete);
        return new RecordedFolder(
            replica.GetRoot(folder), folder.Files, replica.Entry.PiecesPerSlice, stored, uncertain.Except(stored),
            folder.Scan.Changes)
        {
            IsOnlyRead = folder.Scan is { IsFlagged: true, Scanned: null } && replica.Moving.IsEmpty
                && !replica.Slices.Any(slice => slice.WasFetched && slice.State != SliceState.Held),
        };
    }

    /// <summary>Lists the loaded model folders, optionally only those in one donated folder.</summary>
    internal List<(LocalReplica Replica, ReplicaFolder Folder)> ListFolders(Guid? donation = null) =>
        FindFolders((_, folder) => donation is null || folder.Donation == donation);

    /// <summary>Lists the loaded model folders that match. Allocates nothing for the others.</summary>
    internal List<(LocalReplica Replica, ReplicaFolder Folder)> FindFolders(
        Func<LocalReplica, ReplicaFolder, bool> match)
    {
        List<(LocalReplica, ReplicaFolder)> found = [];
        foreach (var (_, replica) in Models)
            foreach (var folder in replica.Folders)
                if (match(replica, folder))
                    found.Add((replica, folder));
        return found;
    }

    /// <summary>Lists the donated folders in which a model failed to load.</summary>
    internal List<Guid> ListUnavailableDonations(Hash256 model) =>
        [.. Unavailable.GetValueOrDefault(model, []).Select(folder => folder.Donation)];

    internal LocalReplica? FindShared(CatalogueEntry entry) =>
        Models.GetValueOrDefault(entry.ModelId) is { IsShared: true } replica
        && LocalCatalogueEntryStore.HaveSameSlices(replica.Entry, entry) ? replica : null;

    public long BytesProved => Interlocked.Read(ref _bytesProved);

    public ModelContent? GetContent(Hash256 model) => Models.GetValueOrDefault(model)?.Content;

    public (bool Held, bool Trash) GetSliceState(Hash256 model, int slice)
    {
        var state = Models.TryGetValue(model, out var replica) && replica.IsShared
            && slice >= 0 && slice < replica.Entry.Slices ? replica[slice] : SliceState.Missing;
        return (state == SliceState.Held, state == SliceState.Trash);
    }

    public bool HasPiece(Hash256 model, int piece) =>
        Models.TryGetValue(model, out var replica) && replica.IsShared && replica.Pieces.Has(piece);

    /// <summary>Returns a model's key in the torrent engine; empty if the model is not loaded or not shared.</summary>
    public string GetTorrentKey(Hash256 model) => Models.TryGetValue(model, out var replica) ? replica.Key : "";

    public int CountInPlace() => Models.Values.Where(c => c.InPlace).Sum(c => c.Held.Count);

    public (int Held, long HeldBytes, int Trash, long TrashBytes) CountSlices(Guid donation)
    {
        var (held, heldBytes, trash, trashBytes) = (0, 0L, 0, 0L);
        foreach (var (_, replica) in Models)
            foreach (var folder in replica.Folders)
            {
                if (folder.Donation != donation) continue;
                foreach (var slice in replica.GetSlicesIn(folder, replica.Held).Slices)
                    (held, heldBytes) = (held + 1, heldBytes + replica.Entry.GetSliceBytes(slice));
                foreach (var slice in replica.GetSlicesIn(folder, replica.Trash).Slices)
                    (trash, trashBytes) = (trash + 1, trashBytes + replica.Entry.GetSliceBytes(slice));
            }
        return (held, heldBytes, trash, trashBytes);
    }

    public long GetUsableBytes(DonationStatus status)
    {
        // Trashed slices may share files, so only erasing them shows how many of them the excess takes.
        if (!status.AcceptsSlices || SpaceToFreeCalculator.GetExcessBytes(status) > 0) return 0;
        return status.AvailableBytes + GetReclaimableBytes(status.Donation.Id);
    }

    /// <summary>Returns the bytes of a donated folder's trash and of its unfinished slices.</summary>
    public long GetReclaimableBytes(Guid donation) =>
        FindFolders((replica, folder) => HasReclaimableData(replica, folder) && folder.Donation == donation)
            .Sum(each => each.Replica.GetUnfinishedBytes(each.Folder)
                + each.Replica.GetSlicesIn(each.Folder, each.Replica.Trash).Slices
                    .Sum(each.Replica.Entry.GetSliceBytes));

    private static bool HasReclaimableData(LocalReplica replica, ReplicaFolder folder) =>
        !replica.Trash.IsEmpty || !replica.GetUnfinished(folder).IsEmpty;

    /// <summary>
    /// Returns the model slices stored in a donated folder, by model id. <paramref name="withDuplicates"/> includes
    /// redundant copies of slices that this node serves from another folder.
    /// </summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> GetHeldSlices(Guid donation, bool withDuplicates = false) =>
        ListFolders(donation)
            .Select(each => (each.Folder.Key.Model, Slices: SliceSet.Create(
                each.Replica.GetSlicesIn(each.Folder, each.Replica.Held).Slices
                    .Concat(withDuplicates ? each.Folder.Duplicates.Slices : []))))
            .Where(each => !each.Slices.IsEmpty).ToImmutableSortedDictionary(each => each.Model, each => each.Slices);

    /// <summary>
    /// Fills <paramref name="buffer"/> from a file on disk, without verifying it. <paramref name="file"/> is an index
    /// into the torrent's file list, and <paramref name="offset"/> is relative to that file.
    /// </summary>
    /// <exception cref="IOException">The file is missing, truncated or unreadable.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public void Read(Hash256 model, int file, long offset, Memory<byte> buffer)
    {
        var replica = GetLoaded(model);
        Read(replica, replica.Content.Metainfo.Files[file].FirstPiece, offset, buffer);
    }

    /// <summary>
    /// Reads part of one model file, at an offset from the start of a piece. The file may be stored as several slice
    /// files, or in several folders.
    /// </summary>
    private void Read(LocalReplica replica, int piece, long offset, Memory<byte> buffer)
    {
        var metainfo = replica.Content.Metainfo;
        for (var left = buffer; !left.IsEmpty;)
        {
            var at = piece + (int)(offset / metainfo.PieceLength);
            var (slice, start) = (replica.Entry.GetSliceIndex(at), offset % metainfo.PieceLength);
            var folder = replica.GetFolder(slice);
            var source = new LocalPieceSource(Path.Combine(folder.SaveFolder, metainfo.Name), folder.Files);
            // The next slice may be in another folder.
            var (file, (first, count)) = (folder.Files.GetFile(at), replica.Entry.GetPieceRange(slice));
            var end = folder.Files.GetOffset(file, first + count) - folder.Files.GetOffset(file, at);
            var part = left[..(int)Math.Clamp(end - start, 0, left.Length)];
            if (part.IsEmpty) throw new EndOfStreamException($"{file.Path} ends at {file.Bytes}");
            folder.Disk.Run(() => source.Read(at, start, part));
            // A slice that has just been moved may have been deleted from the old folder during the read.
            if (replica.GetFolder(slice) != folder) continue;
            offset += part.Length;
            left = left[part.Length..];
        }
        Interlocked.Add(ref _bytesProved, buffer.Length);
    }

    /// <summary>Reads a complete piece from disk, without verifying it.</summary>
    /// <exception cref="IOException">The file is missing, truncated or unreadable.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public byte[] ReadPiece(Hash256 model, int piece)
    {
        var replica = GetLoaded(model);
        var bytes = new byte[replica.Content.Metainfo.GetPieceBytes(piece)];
        Read(replica, piece, offset: 0, bytes);
        return bytes;
    }

    private LocalReplica GetLoaded(Hash256 model) =>
        Models.GetValueOrDefault(model) ?? throw new IOException($"the model {model} is not stored on this node");
}
