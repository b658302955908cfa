using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The loaded models, by id. Only the replica loop modifies it; proofs and status queries read it from any thread.
/// </summary>
internal sealed class ReplicaTable
{
    private long _bytesProved;

    internal ConcurrentDictionary<Hash256, LocalReplica> Models { get; } = new();

    /// <summary>
    /// Whether the given replica object is still the loaded one. The model may have been unloaded and reloaded since
    /// work on it started.
    /// </summary>
    internal bool IsCurrent(LocalReplica replica) => Models.GetValueOrDefault(replica.Entry.ModelId) == replica;

    /// <summary>
    /// Finds the replica that this node serves for a catalogue entry; null if there is none or its slices are numbered
    /// differently.
    /// </summary>
    internal LocalReplica? FindShared(Entry entry) =>
        Models.GetValueOrDefault(entry.ModelId) is { IsShared: true } replica
        && LocalCatalogueEntryStore.HaveSameSlices(replica.Entry, entry) ? replica : null;

    /// <summary>Bytes read for proofs of possession since startup, in complete pieces.</summary>
    public long BytesProved => Interlocked.Read(ref _bytesProved);

    /// <summary>
    /// Returns a model's catalogue entry, manifest and .torrent, which audits need; null if the model is not loaded.
    /// </summary>
    public ModelContent? GetContent(Hash256 model) => Models.TryGetValue(model, out var replica)
        ? replica.Content : null;

    public (bool Held, bool Trash) GetSliceState(Hash256 model, int slice)
    {
        var state = Models.TryGetValue(model, out var replica) && replica.IsShared
            && slice >= 0 && slice < replica.Entry.Slices ? replica[slice] : SliceState.Missing;
        return (state == SliceState.Held, state == SliceState.Trash);
    }

    /// <summary>Whether a piece of a shared model is present and verified, even if its slice is not held.</summary>
    public bool HasPiece(Hash256 model, int piece) =>
        Models.TryGetValue(model, out var replica) && replica.IsShared && replica.Pieces.Has(piece);

    /// <summary>Returns the engine's key for a model; empty if it is not loaded.</summary>
    public string GetTorrentKey(Hash256 model) => Models.TryGetValue(model, out var replica) ? replica.Key : "";

    public int CountInPlace() => Models.Values.Where(c => c.InPlace).Sum(c => c.Held.Count);

    public (int Held, long HeldBytes, int Trash, long TrashBytes) CountSlices(Guid donation)
    {
        var (held, heldBytes, trash, trashBytes) = (0, 0L, 0, 0L);
        foreach (var replica in Models.Values.Where(c => c.Donation == donation))
        {
            held += replica.Held.Count;
            heldBytes += replica.Held.Slices.Sum(replica.Entry.GetSliceBytes);
            trash += replica.Trash.Count;
            trashBytes += replica.Trash.Slices.Sum(replica.Entry.GetSliceBytes);
        }
        return (held, heldBytes, trash, trashBytes);
    }

    /// <summary>Returns a donated folder's reclaimable bytes: its trash and data from cancelled fetches.</summary>
    public long GetReclaimableBytes(Guid donation) =>
        CountSlices(donation).TrashBytes + Models.Values.Where(c => c.Donation == donation).Sum(c => c.DroppedBytes);

    public ImmutableSortedDictionary<Hash256, SliceSet> GetHeldSlices(Guid donation) => Models.Values
        .Where(c => c.Donation == donation && !c.Held.IsEmpty)
        .ToImmutableSortedDictionary(c => c.Entry.ModelId, c => c.Held);

    /// <summary>
    /// Fills <paramref name="buffer"/> from a file on disk, without verifying it. <paramref name="file"/> is the index
    /// in torrent order, and <paramref name="offset"/> is relative to that file.
    /// </summary>
    /// <exception cref="IOException">The file is missing, truncated or unreadable.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public void Read(Hash256 model, int file, long offset, Span<byte> buffer)
    {
        if (!Models.TryGetValue(model, out var replica))
            throw new IOException($"the model {model} is not stored on this node");
        Read(replica, replica.Content.Metainfo.Files[file].FirstPiece, offset, buffer);
    }

    /// <summary>
    /// Reads at an offset from the start of a piece. The range must be within one torrent file, but may span several
    /// files on disk.
    /// </summary>
    private void Read(LocalReplica replica, int piece, long offset, Span<byte> buffer)
    {
        var metainfo = replica.Content.Metainfo;
        for (var left = buffer; !left.IsEmpty;)
        {
            var file = replica.DiskFiles.GetFile(piece + (int)(offset / metainfo.PieceLength));
            var start = (piece - file.FirstPiece) * metainfo.PieceLength + offset;
            var part = left[..(int)Math.Clamp(file.Bytes - start, 0, left.Length)];
            if (part.IsEmpty) throw new EndOfStreamException($"{file.Path} ends at {file.Bytes}");
            using var handle = File.OpenHandle(Path.Combine(replica.SaveFolder, metainfo.Name, file.Path));
            ReadExactly(handle, file.Path, start, part);
            offset += part.Length;
            left = left[part.Length..];
        }
        Interlocked.Add(ref _bytesProved, buffer.Length);
    }

    private static void ReadExactly(SafeFileHandle handle, string path, long offset, Span<byte> buffer)
    {
        for (var done = 0; done < buffer.Length;)
        {
            var read = RandomAccess.Read(handle, buffer[done..], offset + done);
            if (read == 0) throw new EndOfStreamException($"{path} ends at {offset + done}");
            done += read;
        }
    }

    /// <summary>Reads a complete piece from disk, without verifying it.</summary>
    /// <exception cref="IOException">The file is missing, truncated or unreadable.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public byte[] ReadPiece(Hash256 model, int piece)
    {
        if (!Models.TryGetValue(model, out var replica))
            throw new IOException($"the model {model} is not stored on this node");
        var bytes = new byte[replica.Content.Metainfo.GetPieceBytes(piece)];
        Read(replica, piece, offset: 0, bytes);
        return bytes;
    }
}
