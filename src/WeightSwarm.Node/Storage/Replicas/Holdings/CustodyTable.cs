using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The loaded models, by id. Only the replica loop modifies it; proofs and status queries read it from any thread.
/// </summary>
internal sealed class CustodyTable
{
    private long _bytesProved;

    internal ConcurrentDictionary<Hash256, ModelCustody> Models { get; } = new();

    /// <summary>
    /// Whether this instance is still the loaded one. The model may have been unloaded and reloaded since work on it
    /// started.
    /// </summary>
    internal bool Has(ModelCustody custody) => Models.GetValueOrDefault(custody.Entry.ModelId) == custody;

    /// <summary>Finds a model that may be served and whose slices are numbered as in that entry.</summary>
    internal ModelCustody? FindShared(Entry entry) =>
        Models.GetValueOrDefault(entry.ModelId) is { IsShared: true } custody
        && LocalEntryStore.HaveSameSlices(custody.Entry, entry) ? custody : null;

    /// <summary>Bytes read for proofs of possession since startup, in complete pieces.</summary>
    public long BytesProved => Interlocked.Read(ref _bytesProved);

    /// <summary>Returns a model's content, which audits need; null if the model is not loaded.</summary>
    public ModelContent? ContentOf(Hash256 model) => Models.TryGetValue(model, out var custody)
        ? custody.Content : null;

    /// <summary>Returns whether a slice of a shared model is held, and whether it is in the trash.</summary>
    public (bool Held, bool Trash) StateOf(Hash256 model, int slice)
    {
        var state = Models.TryGetValue(model, out var custody) && custody.IsShared
            && slice >= 0 && slice < custody.Entry.Slices ? custody[slice] : SliceState.Missing;
        return (state == SliceState.Held, state == SliceState.Trash);
    }

    /// <summary>Whether a piece of a shared model is present and verified, even if its slice is not held.</summary>
    public bool HasPiece(Hash256 model, int piece) =>
        Models.TryGetValue(model, out var custody) && custody.IsShared && custody.Pieces.Has(piece);

    /// <summary>Returns the engine's key for a model; empty if it is not loaded.</summary>
    public string KeyOf(Hash256 model) => Models.TryGetValue(model, out var custody) ? custody.Key : "";

    /// <summary>Counts the slices served from the owner's own files.</summary>
    public int CountInPlace() => Models.Values.Where(c => c.InPlace).Sum(c => c.Held.Count);

    /// <summary>Counts the held and trashed slices in a donation.</summary>
    public (int Held, long HeldBytes, int Trash, long TrashBytes) CountOf(Guid donation)
    {
        var (held, heldBytes, trash, trashBytes) = (0, 0L, 0, 0L);
        foreach (var custody in Models.Values.Where(c => c.Donation == donation))
        {
            held += custody.Held.Count;
            heldBytes += custody.Held.Slices.Sum(custody.Entry.SliceBytes);
            trash += custody.Trash.Count;
            trashBytes += custody.Trash.Slices.Sum(custody.Entry.SliceBytes);
        }
        return (held, heldBytes, trash, trashBytes);
    }

    /// <summary>
    /// Returns the reclaimable bytes in a donation: the trash and the partial data of cancelled fetches.
    /// </summary>
    public long SpareBytesIn(Guid donation) =>
        CountOf(donation).TrashBytes + Models.Values.Where(c => c.Donation == donation).Sum(c => c.DroppedBytes);

    /// <summary>Returns the slices held in a donation, by model.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> HeldIn(Guid donation) => Models.Values
        .Where(c => c.Donation == donation && !c.Held.IsEmpty)
        .ToImmutableSortedDictionary(c => c.Entry.ModelId, c => c.Held);

    /// <summary>
    /// Fills <paramref name="into"/> from a file on disk, without verifying it. <paramref name="file"/> is the index in
    /// torrent order, and <paramref name="offset"/> is relative to that file.
    /// </summary>
    /// <exception cref="IOException">The file is missing, truncated or unreadable.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public void Read(Hash256 model, int file, long offset, Span<byte> into)
    {
        if (!Models.TryGetValue(model, out var custody))
            throw new IOException($"the model {model} is not stored on this node");
        Read(custody, custody.Content.Metainfo.Files[file].FirstPiece, offset, into);
    }

    /// <summary>
    /// Reads at an offset from the start of a piece. The range must be within one torrent file, but may span several
    /// files on disk.
    /// </summary>
    private void Read(ModelCustody custody, int piece, long offset, Span<byte> into)
    {
        var metainfo = custody.Content.Metainfo;
        for (var left = into; !left.IsEmpty;)
        {
            var file = custody.DiskFiles.Of(piece + (int)(offset / metainfo.PieceLength));
            var start = (piece - file.FirstPiece) * metainfo.PieceLength + offset;
            var part = left[..(int)Math.Clamp(file.Bytes - start, 0, left.Length)];
            if (part.IsEmpty) throw new EndOfStreamException($"{file.Path} ends at {file.Bytes}");
            using var handle = File.OpenHandle(Path.Combine(custody.SaveFolder, metainfo.Name, file.Path));
            ReadAll(handle, file.Path, start, part);
            offset += part.Length;
            left = left[part.Length..];
        }
        Interlocked.Add(ref _bytesProved, into.Length);
    }

    private static void ReadAll(SafeFileHandle handle, string path, long offset, Span<byte> into)
    {
        for (var done = 0; done < into.Length;)
        {
            var read = RandomAccess.Read(handle, into[done..], offset + done);
            if (read == 0) throw new EndOfStreamException($"{path} ends at {offset + done}");
            done += read;
        }
    }

    /// <summary>Reads a complete piece from disk, without verifying it.</summary>
    /// <exception cref="IOException">The file is missing, truncated or unreadable.</exception>
    /// <exception cref="UnauthorizedAccessException">Read access is denied.</exception>
    public byte[] ReadPiece(Hash256 model, int piece)
    {
        if (!Models.TryGetValue(model, out var custody))
            throw new IOException($"the model {model} is not stored on this node");
        var bytes = new byte[custody.Content.Metainfo.PieceBytes(piece)];
        Read(custody, piece, offset: 0, bytes);
        return bytes;
    }
}
