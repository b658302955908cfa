using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Reading;

/// <summary>A torrent piece's verified bytes; empty if it could not be read.</summary>
public readonly record struct Piece(int Index, ReadOnlyMemory<byte> Bytes);

/// <summary>
/// Reads a model's pieces from folders, each from the first folder in which its hash matches. A piece that is damaged,
/// unreadable or on a disk that hangs counts as absent. Thread-safe. <see cref="OwnDisks"/> opens this node's folders.
/// </summary>
public class ModelDisks(Metainfo metainfo, IReadOnlyList<LocalPieceSource> folders)
{
    private const long ReadAheadBytes = 16 << 20;

    private readonly ConcurrentDictionary<(int Bytes, bool IsWholeFile), Hash256> _zeroHashes = [];
    private readonly ConcurrentDictionary<string, string> _errors = [];
    private readonly ConcurrentDictionary<string, int> _damaged = [];

    /// <summary>
    /// Whether the folders are on disks that are read without their node. Under sudo, those are read as root. They have
    /// no time limit, because a failing disk may have the last copy.
    /// </summary>
    public bool AreForeign { get; init; }

    /// <summary>Whether a piece that this node advertises was damaged or unreadable.</summary>
    public bool FoundDamage { get; private protected set; }

    /// <summary>The read errors and damaged pieces so far, at most two lines per folder.</summary>
    public IEnumerable<string> Warnings =>
    [
        .. _errors.Select(folder => $"cannot read everything in {folder.Key}: {folder.Value}").Order(),
        .. _damaged.Select(folder => $"{folder.Key} has {Plural.Format(folder.Value, "damaged or unfinished piece")}")
            .Order(),
    ];

    /// <summary>
    /// Reads pieces in the given order. The bytes of each are valid until the next is requested. Reads ahead, and so
    /// keeps up to four pieces in memory, or two if they are 16 MiB or larger.
    /// </summary>
    public async IAsyncEnumerable<Piece> ReadAsync(
        IEnumerable<int> pieces, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var depth = (int)Math.Clamp(ReadAheadBytes / metainfo.PieceLength, 1, 3);
        var ahead = new Queue<(int Piece, Task<byte[]?> Buffer)>();
        using var next = pieces.GetEnumerator();
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            while (ahead.Count <= depth && next.MoveNext()) ahead.Enqueue((next.Current, FindAsync(next.Current)));
            if (!ahead.TryDequeue(out var read)) yield break;
            var buffer = await read.Buffer.WaitAsync(cancellation);
            try
            {
                yield return new(read.Piece, buffer is null ? default : Cut(buffer, read.Piece));
            }
            finally
            {
                if (buffer is not null) ArrayPool<byte>.Shared.Return(buffer);
            }
        }
    }

    /// <summary>Returns, for each piece, whether a folder has data where it belongs. Reads none, and blocks.</summary>
    public bool[] FindData(CancellationToken cancellation)
    {
        var found = new bool[metainfo.Pieces];
        foreach (var folder in folders)
            foreach (var file in folder.Files.All.Where(file => file.Pieces > 0))
            {
                cancellation.ThrowIfCancellationRequested();
                UseFile(folder, file.FirstPiece, handle =>
                {
                    foreach (var piece in Enumerable.Range(file.FirstPiece, file.Pieces))
                        found[piece] |= HasData(handle, folder.Files.GetOffset(file, piece), piece);
                });
            }
        return found;
    }

    /// <summary>Whether this node has recorded that it stores a piece. Accesses no disk.</summary>
    internal virtual bool IsStored(int piece) => false;

    /// <summary>Lists the folders in which to look for a piece. A further one is requested only if needed.</summary>
    private protected virtual IAsyncEnumerable<LocalPieceSource> ListFoldersAsync(int piece) =>
        folders.ToAsyncEnumerable();

    /// <summary>Called when no folder has a piece intact.</summary>
    private protected virtual void OnMissing(int piece)
    {
    }

    /// <summary>Returns a pooled buffer that starts with the piece; null if no folder has it intact.</summary>
    private async Task<byte[]?> FindAsync(int piece)
    {
        var hasFolder = false;
        await foreach (var folder in ListFoldersAsync(piece))
        {
            hasFolder = true;
            try
            {
                var seconds = AreForeign ? Disk.NoLimit : Disk.DefaultSeconds;
                if (await folder.Disk.RunAsync(() => Read(folder, piece), seconds) is { } buffer) return buffer;
            }
            catch (VolumeNotRespondingException e)
            {
                _errors.TryAdd(GetName(folder), e.Message);
            }
        }
        if (hasFolder && IsAllZeros(piece))
        {
            var zeros = Rent(piece);
            Array.Clear(zeros);
            return zeros;
        }
        OnMissing(piece);
        return null;
    }

    private byte[]? Read(LocalPieceSource folder, int piece)
    {
        var (offset, buffer, isFilled) = (folder.Locate(piece).Offset, Rent(piece), false);
        var bytes = Cut(buffer, piece);
        // Missing slices are holes. A disk with one slice of a 700 GB model must not read all those zeros.
        UseFile(folder, piece, file => isFilled =
            (IsStored(piece) || HasData(file, offset, piece)) && LocalPieceSource.TryFill(file, offset, bytes.Span));
        // All zeros means a hole that was filled in when the file was copied, not damage.
        if (isFilled && bytes.Span.ContainsAnyExcept((byte)0))
        {
            if (PieceHashCheck.IsIntact(metainfo, piece, bytes.Span)) return buffer;
            _damaged.AddOrUpdate(GetName(folder), 1, (_, count) => count + 1);
        }
        ArrayPool<byte>.Shared.Return(buffer);
        return null;
    }

    /// <summary>Opens the file that contains a piece, if it exists. Records an error instead of throwing it.</summary>
    private void UseFile(LocalPieceSource folder, int piece, Action<SafeFileHandle> use) => folder.Disk.Guard(() =>
    {
        using var root = AreForeign ? UnixUserImpersonation.ReadAsRoot() : null;
        var path = folder.Locate(piece).Path;
        try
        {
            // Opening a pipe would block.
            var stamp = DiskFiles.Stat(path, followLinks: true, out var error);
            if (stamp is { Kind: FileKind.File }) DiskFiles.Use(path, FileMode.Open, FileAccess.Read, use);
            else if (stamp is null && error != LinuxFileSyscalls.NotFound)
                _errors.TryAdd(GetName(folder), $"{path}: {LinuxFileSyscalls.Describe(error)}");
        }
        catch (Exception e) when (Disk.IsError(e))
        {
            _errors.TryAdd(GetName(folder), e.Message);
        }
    }, Disk.NoLimit);

    private bool HasData(SafeFileHandle file, long offset, int piece)
    {
        var end = offset + metainfo.GetPieceBytes(piece);
        return end <= RandomAccess.GetLength(file) && SparseFiles.FindData(file, offset) < end;
    }

    // Only the hash distinguishes a piece of zeros from a hole.
    private bool IsAllZeros(int piece)
    {
        var bytes = (int)metainfo.GetPieceBytes(piece);
        var shape = (bytes, metainfo.Files[metainfo.GetFileIndex(piece)].Pieces == 1);
        return metainfo.GetPieceHashV2(piece)
            == _zeroHashes.GetOrAdd(shape, _ => PieceHashCheck.ComputeHash(metainfo, piece, new byte[bytes]));
    }

    private byte[] Rent(int piece) => ArrayPool<byte>.Shared.Rent((int)metainfo.GetPieceBytes(piece));

    private Memory<byte> Cut(byte[] buffer, int piece) => buffer.AsMemory(0, (int)metainfo.GetPieceBytes(piece));

    // A model's folder contains the torrent's root.
    private static string GetName(LocalPieceSource folder) => Path.GetDirectoryName(folder.Root) ?? folder.Root;
}
