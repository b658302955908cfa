using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.Node.Storage.Replicas.Holdings;

/// <summary>
/// The loaded models, by id. Custody alone changes it; whoever proves or shows what is held reads it, from any
/// thread.
/// </summary>
internal sealed class CustodyTable
{
    private long _bytesProved;

    internal ConcurrentDictionary<Hash256, ModelCustody> Models { get; } = new();

    /// <summary>Whether this is still the model that work was begun for: it may have left, and come again.</summary>
    internal bool Has(ModelCustody custody) => Models.GetValueOrDefault(custody.Entry.ModelId) == custody;

    /// <summary>Finds a model that may be served and whose slices are numbered as in that entry.</summary>
    internal ModelCustody? FindShared(Entry entry) =>
        Models.GetValueOrDefault(entry.ModelId) is { IsShared: true } custody
        && LocalEntryStore.HaveSameSlices(custody.Entry, entry) ? custody : null;

    /// <summary>Read to prove to other nodes what is held, bytes: whole pieces, since this run began.</summary>
    public long BytesProved => Interlocked.Read(ref _bytesProved);

    /// <summary>What an auditor of a model has to know: its content; null when none of it is here.</summary>
    public ModelContent? ContentOf(Hash256 model) => Models.TryGetValue(model, out var custody)
        ? custody.Content : null;

    /// <summary>Whether a slice of a shared model is held, and whether it is in the trash.</summary>
    public (bool Held, bool Trash) StateOf(Hash256 model, int slice)
    {
        var state = Models.TryGetValue(model, out var custody) && custody.IsShared
            && slice >= 0 && slice < custody.Entry.Slices ? custody[slice] : SliceState.Missing;
        return (state == SliceState.Held, state == SliceState.Trash);
    }

    /// <summary>Whether a piece of a shared model is here and verified, be its slice held or not.</summary>
    public bool HasPiece(Hash256 model, int piece) =>
        Models.TryGetValue(model, out var custody) && custody.IsShared && custody.Pieces.Has(piece);

    /// <summary>The engine's name for a model; empty when it is not there.</summary>
    public string KeyOf(Hash256 model) => Models.TryGetValue(model, out var custody) ? custody.Key : "";

    /// <summary>Slices that are served from the owner's own files.</summary>
    public int CountInPlace() => Models.Values.Where(c => c.InPlace).Sum(c => c.Held.Count);

    /// <summary>What lies in one donation: held, and in the trash.</summary>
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

    /// <summary>Bytes in one donation that give way to others: the trash, and parts of slices that are fetched no
    /// further.</summary>
    public long SpareBytesIn(Guid donation) =>
        CountOf(donation).TrashBytes + Models.Values.Where(c => c.Donation == donation).Sum(c => c.DroppedBytes);

    /// <summary>The slices that are held in one donation, by model.</summary>
    public ImmutableSortedDictionary<Hash256, SliceSet> HeldIn(Guid donation) => Models.Values
        .Where(c => c.Donation == donation && !c.Held.IsEmpty)
        .ToImmutableSortedDictionary(c => c.Entry.ModelId, c => c.Held);

    /// <summary>Bytes of a file as they lie on the disk now; not verified.</summary>
    /// <param name="model">Model id.</param>
    /// <param name="file">Index of the file in torrent order.</param>
    /// <param name="offset">In the file.</param>
    /// <param name="into">Is filled.</param>
    /// <exception cref="IOException">The file is gone, shorter, or cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be read.</exception>
    public void Read(Hash256 model, int file, long offset, Span<byte> into)
    {
        if (!Models.TryGetValue(model, out var custody)) throw new IOException($"the model {model} is not here");
        Read(custody, custody.Content.Metainfo.Files[file].FirstPiece, offset, into);
    }

    /// <summary>From so many bytes behind the begin of a piece on. What is asked for lies in one file of the
    /// torrent, and may lie in several on the disk.</summary>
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

    /// <summary>Every byte of a piece, as it lies on the disk now; not verified.</summary>
    /// <exception cref="IOException">The file is gone, shorter, or cannot be read.</exception>
    /// <exception cref="UnauthorizedAccessException">It may not be read.</exception>
    public byte[] ReadPiece(Hash256 model, int piece)
    {
        if (!Models.TryGetValue(model, out var custody)) throw new IOException($"the model {model} is not here");
        var bytes = new byte[custody.Content.Metainfo.PieceBytes(piece)];
        Read(custody, piece, offset: 0, bytes);
        return bytes;
    }
}
